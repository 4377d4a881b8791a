package campaign

import "testing"

func TestMedianOfAnEvenCount(t *testing.T) {
	if got, want := spreadOf([]float64{90, 30}), (Spread{2, 30, 60, 90}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
