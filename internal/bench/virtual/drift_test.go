package virtual

import (
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
)

const storedWithDrift = `{"version":2,"seed":7,"nodes":3,"disks":true,"rule":"",` +
	`"drift":{"n0":30,"n2":100},"drift_until":900,"actions":[
{"id":1,"do":"wake","node":"n0","at":5}
]}
`

func TestDriftFormat(t *testing.T) {
	want := scheduleOf(3, Action{Do: Wake, Node: "n0", At: 5})
	want.Drift = Drift{Percent: map[string]int{"n0": 30, "n2": 100}, Until: 900}
	if got := string(want.Encode()); got != storedWithDrift {
		t.Errorf("got %s", got)
	}
	byHand := strings.NewReplacer(`"version":2`, `"version":1`, `"n2"`, `"n1":0,"n2"`)
	for _, text := range []string{storedWithDrift, byHand.Replace(storedWithDrift)} {
		if got, err := ParseSchedule([]byte(text)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("got %+v, %v", got, err)
		}
	}
	edited := want.Sealed()
	edited.Drift = edited.Drift.Without("n0")
	if !edited.IsEdited() {
		t.Error("the checksum ignores the drift")
	}
	for _, c := range []struct{ old, new, want string }{
		{`"n2":100`, `"n3":100`, `"drift" may name only n0 to n2`},
		{`:30`, `:-30`, `"drift" of n0 must be 0 to 1000 percent`},
		{`:30`, `:1001`, `"drift" of n0 must be 0 to 1000 percent`},
		{`:30`, `:"30%"`, `must not be string`},
		{`:900`, `:-1`, `"drift_until" must be`},
		{`"at":5`, `"at":9007199254740500`, "when the clock of n2 reaches 2^53"},
	} {
		_, err := ParseSchedule([]byte(strings.Replace(storedWithDrift, c.old, c.new, 1)))
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: want %q, got %v", c.new, c.want, err)
		}
	}
}

func TestFastClockIsMonotonicPunctualAndWithinItsDrift(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	draw := func() int64 { // of any magnitude, and often near an end of the range
		at := random.Int64N(1 + maxTime>>random.IntN(54))
		if random.IntN(4) == 0 {
			return maxTime - at
		}
		return at
	}
	for range 20_000 {
		d := Drift{Percent: map[string]int{"n0": random.IntN(MaxDrift + 1)}}
		if random.IntN(2) == 0 {
			d.Until = draw()
		}
		now, wake := draw(), draw()
		if shown := d.Local("n0", now); shown > maxTime || shown < d.Local("n0", now-1) {
			t.Fatalf("%+v: the clock shows %d at %d", d, shown, now)
		}
		if d.endedAt(now).Local("n0", now) != d.Local("n0", now) {
			t.Fatalf("%+v: the clock jumps if the drift ends at %d", d, now)
		}
		from, to := d.rounded(min(now, wake)), d.rounded(max(now, wake))
		gain := d.Local("n0", to) - d.Local("n0", from) - (to - from)
		if from < min(now, wake) || 100*gain > (to-from)*int64(d.Percent["n0"]) {
			t.Fatalf("%+v: the clock gains %d from %d to %d", d, gain, from, to)
		}
		at := d.reaches("n0", wake)
		isLate := at > 0 && d.Local("n0", at-1) >= wake
		if d.Local("n0", at) < wake || isLate {
			t.Fatalf("%+v: the timer %d fires at %d", d, wake, at)
		}
	}
}

// The fake node sets its timer to a second after an init or its last timer.
func TestFastClockOutlastsARestart(t *testing.T) {
	t.Parallel()
	s := scheduleOf(2, do(Wake, "n0"), do(Restart, "n0"), do(Wake, "n0"), do(Wake, "n1"),
		do(Read, "n0"), Action{Do: Read, Node: "n0", At: 1.5e6 - 1}, do(Wake, "n0"))
	s.Drift.Percent = map[string]int{"n0": 100}
	c := play(t, newDriver(t, fake("")), s, Exact)
	if want := []int64{0.5e6, 0.5e6, 1e6, 1e6, 1e6, 1.5e6, 2e6}; !slices.Equal(c.Times(), want) {
		t.Errorf("got the times %v", c.Times())
	}
}

func TestCalmPhaseHasNoDrift(t *testing.T) {
	t.Parallel()
	s := scheduleOf(1, do(Wake, "n0"))
	s.Drift.Percent = map[string]int{"n0": 100}
	s.Calm = &Calm{Running: []string{"n0"}, Timeout: 1e6, Hasty: true}
	c := play(t, newDriver(t, fake("")), s, Exact)
	var timers []int64
	for i, a := range c.Actions() {
		if a.Do == Wake {
			timers = append(timers, c.Times()[i])
		}
	}
	if len(timers) < 3 || !slices.Equal(timers[:3], []int64{0.5e6, 1.5e6, 2.5e6}) {
		t.Errorf("the timers fired at %v", timers)
	}
	if got := c.Schedule().Drift; !reflect.DeepEqual(got, s.Drift) {
		t.Errorf("the schedule has the drift %+v", got)
	}
}
