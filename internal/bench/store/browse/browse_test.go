package browse

import (
	"html"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/iotest"
	"time"
)

const (
	hostile = "<script>alert(1)</script>"
	secret  = "text outside the store"
	echoRun = "echo/20260105T100000.000"
)

var storedFiles = map[string]string{
	echoRun + "/results.json": `{"verdict":"invalid","reasons":["n0 wrote ` + hostile + `"],
		"figures":{"operations":{"total":9,"ok":4}},"options":{"NodeCount":1,"Seed":77}}`,
	echoRun + "/report.html":             "<h1>report</h1>",
	echoRun + "/node-logs/n0.log":        hostile + "\x00",
	echoRun + "/node-data/page.html":     hostile,
	echoRun + "/node-data/wal":           "\x00\x01",
	echoRun + "/node-data/<b> #?%20.txt": "an odd name",
	echoRun + "/.hidden":                 secret,

	"lin-kv/20260103T120000.000Z/results.edn": `{:perf {:valid? true}, :stats {:count 8, :ok-count 6}
		:workload {:valid? false, :model #a.B{:msg ":valid? true}"}, :set #{1}}, :valid? false}`,
	"lin-kv/20260103T120000.000Z/independent/0/results.edn": `{:valid? true}`,
	// The name is earlier than the one above, but the time is later.
	"g-set/20260103T080000.000-0500/results.edn": `{:valid? :unknown, :net {:valid? true}}`,
	"kafka/20260101T100000.000-2/results.json":   `{"verdict":"val`,
	"kafka/20260101T100000.000-2/results.edn":    `{:valid? true}`,
	"kafka/20251230T100000.000/results.json":     `{"verdict":"val`,
	"kafka/20251229T100000.000/results.edn":      `{:stats {:valid? true}}`,
	"kafka/20251228T100000.000/node-logs/n0.log": "",
	"notes/todo.txt": "",
	"history.edn":    "",
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func write(t testing.TB, dir, name, text string) {
	t.Helper()
	name = filepath.Join(dir, name)
	must(t, os.MkdirAll(filepath.Dir(name), 0o700))
	must(t, os.WriteFile(name, []byte(text), 0o600))
}

func newServer(store string) *Server {
	return NewServer(store, "Laptop", &net.TCPAddr{IP: net.IPv4(127, 0, 1, 1)})
}

// filledServer serves storedFiles, and links that point into and out of the store.
func filledServer(t testing.TB) *Server {
	t.Helper()
	outside := t.TempDir()
	store := filepath.Join(outside, "store")
	for name, text := range storedFiles {
		write(t, store, name, text)
	}
	write(t, outside, "secret", secret)
	write(t, outside, "results.json", `{"verdict":"valid","reasons":["`+secret+`"]}`)
	write(t, store, "kafka/20251227T100000.000/history.jsonl", "")
	for name, target := range map[string]string{
		"latest": echoRun, "up": "..", "loop": "loop", "absolute": filepath.Join(outside, "secret"),
		"kafka/20251227T100000.000/results.json": "../../../results.json",
	} {
		must(t, os.Symlink(target, filepath.Join(store, name)))
	}
	return newServer(store)
}

func get(s *Server, target string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	s.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "http://localhost:8080"+target, nil))
	return w
}

// listed returns the directory and the verdict of each row of the list of runs.
func listed(s *Server, target string) (rows []string) {
	row := regexp.MustCompile(`(?s)title="(.*?)".*?class="verdict (\w+)"`)
	for _, match := range row.FindAllStringSubmatch(get(s, target).Body.String(), -1) {
		rows = append(rows, match[1]+" "+match[2])
	}
	return rows
}

func TestListOfRuns(t *testing.T) {
	t.Parallel()
	s := filledServer(t)
	want := []string{
		echoRun + " invalid",
		"g-set/20260103T080000.000-0500 unknown",
		"lin-kv/20260103T120000.000Z invalid",
		"kafka/20260101T100000.000-2 valid",
		"kafka/20251230T100000.000 damaged",
		"kafka/20251229T100000.000 damaged",
		"kafka/20251228T100000.000 unfinished",
		"kafka/20251227T100000.000 damaged",
	}
	if got := listed(s, "/"); !slices.Equal(got, want) {
		t.Errorf("got\n%s", strings.Join(got, "\n"))
	}
	if got := listed(s, "/?verdict=invalid"); !slices.Equal(got, []string{want[0], want[2]}) {
		t.Errorf("the invalid runs are %q", got)
	}
	page := get(s, "/").Body.String()
	for _, want := range []string{
		html.EscapeString(hostile), "1 node, seed 77", "4 of 9", echoRun + `/report.html"`,
		"the checker :workload says invalid", "6 of 8", "3 damaged",
		"results.json cannot be read: it is truncated", "results.edn cannot be read: it has no verdict",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
}

func TestListNamesWhatWasTested(t *testing.T) {
	t.Parallel()
	for members, want := range map[string]string{
		`"lesson":"A split vote"`:                                "Lesson: A split vote",
		`"options":{"Scenario":"split-vote"}`:                    "scenario split-vote",
		`"options":{"Bin":"./node.py","NodeArgs":["--fast"]}`:    ">./node.py --fast<",
		`"options":{"Bin":"/home/you/counter/main.py"}`:          ">…/counter/main.py<",
		`"options":{"Cluster":["a:1","b:1"]}`:                    "cluster a:1 b:1",
		`"figures":{"operations":{"total":9,"ok":4,"served":9}}`: "9 of 9 served",
	} {
		s := newServer(t.TempDir())
		write(t, s.store, echoRun+"/results.json", `{"verdict":"valid",`+members+`}`)
		for _, target := range []string{"/", "/files/" + echoRun + "/"} {
			if !strings.Contains(get(s, target).Body.String(), want) {
				t.Errorf("%s: %s lacks %q", members, target, want)
			}
		}
	}
}

func TestListFollowsTheStore(t *testing.T) {
	t.Parallel()
	s := newServer(filepath.Join(t.TempDir(), "store"))
	if page := get(s, "/").Body.String(); !strings.Contains(page, "does not exist") {
		t.Errorf("without a store: %s", page)
	}
	for _, step := range []struct{ file, text, verdict string }{
		{"history.jsonl", "", unfinished},
		{resultsEDN, "{:valid? true}", valid},
		{resultsEDN, "{:valid? false}", invalid},
	} {
		must(t, os.RemoveAll(s.store))
		write(t, s.store, "kept/renamed/"+step.file, step.text)
		if got := listed(s, "/"); !slices.Equal(got, []string{"kept/renamed " + step.verdict}) {
			t.Errorf("got %q, want %s", got, step.verdict)
		}
	}
	if got := listed(newServer(filepath.Join(s.store, "kept/renamed")), "/"); len(got) != 1 {
		t.Errorf("a single run as the store: %q", got)
	}
}

// Each file can be reached from the first page. Each link works, and each page is whole and escaped.
func TestEveryLink(t *testing.T) {
	t.Parallel()
	s := filledServer(t)
	link := regexp.MustCompile(`<a href="(.*?)"`)
	queue, reached := []string{"/"}, map[string]string{}
	for i := 0; i < len(queue); i++ {
		w := get(s, queue[i])
		body := w.Body.String()
		u, err := url.Parse(queue[i])
		if err != nil || w.Code != http.StatusOK || strings.Contains(body, secret) {
			t.Fatalf("%s: %v, %d, %s", queue[i], err, w.Code, body)
		}
		reached[strings.TrimPrefix(u.Path, filesPrefix)] = body
		if !strings.HasPrefix(body, "<!doctype") {
			continue
		}
		if strings.Contains(body, "<script") || strings.Contains(body, "<b>") ||
			!strings.Contains(body, "</html>") {
			t.Errorf("%s: %s", queue[i], body)
		}
		for _, match := range link.FindAllStringSubmatch(body, -1) {
			if target := html.UnescapeString(match[1]); !slices.Contains(queue, target) {
				queue = append(queue, target)
			}
		}
	}
	for name, want := range storedFiles {
		inRun := strings.Count(name, "/") > 1 && want != secret
		if got, ok := reached[name]; inRun && (!ok || got != want) {
			t.Errorf("%s: got %q, %v", name, got, ok)
		}
	}
}

func TestMediaTypes(t *testing.T) {
	t.Parallel()
	s := filledServer(t)
	for name, want := range map[string]string{
		"report.html": "text/html; charset=utf-8", "results.json": plainText,
		"node-logs/n0.log": plainText, "node-data/page.html": plainText,
		"node-data/wal": "application/octet-stream",
	} {
		h := get(s, "/files/latest/"+name).Header()
		if h.Get("Content-Type") != want || h.Get("X-Content-Type-Options") != "nosniff" {
			t.Errorf("%s: %v", name, h)
		}
	}
	policy := get(s, "/files/latest/report.html").Header().Get("Content-Security-Policy")
	if !strings.HasPrefix(policy, "default-src 'none'") || !strings.HasSuffix(policy, "sandbox allow-scripts") {
		t.Errorf("a report has the policy %q", policy)
	}
}

func TestHostHeader(t *testing.T) {
	t.Parallel()
	local := newServer(t.TempDir())
	public := NewServer(local.store, "0.0.0.0", &net.TCPAddr{IP: net.IPv4zero})
	for host, want := range map[string]bool{
		"localhost": true, "LOCALHOST:9": true, "127.0.0.1:8080": true, "[::1]:8080": true,
		"laptop:8080": true, "example.com:8080": false, "localhost.example.com": false,
		"127.0.0.1.example.com": false, "192.0.2.1": false, "": false,
	} {
		r, w := httptest.NewRequest(http.MethodGet, "/", nil), httptest.NewRecorder()
		r.Host = host
		if local.ServeHTTP(w, r); w.Code != http.StatusOK {
			t.Errorf("%q: status %d for a client that is no browser", host, w.Code)
		}
		w = httptest.NewRecorder()
		r.Header.Set("Accept-Language", "en")
		local.ServeHTTP(w, r)
		if got := w.Code == http.StatusOK; got != want || !public.acceptsHost(host) {
			t.Errorf("%q: status %d", host, w.Code)
		}
	}
}

func TestOnlyReads(t *testing.T) {
	t.Parallel()
	w := httptest.NewRecorder()
	newServer(t.TempDir()).ServeHTTP(w, httptest.NewRequest(http.MethodPut, "http://localhost/", nil))
	if w.Code != http.StatusMethodNotAllowed {
		t.Errorf("status %d", w.Code)
	}
}

func TestStampWithoutZoneIsLocal(t *testing.T) {
	t.Parallel()
	want := time.Date(2026, 1, 2, 3, 4, 5, 6e6, time.Local)
	if got, ok := parseStamp("20260102T030405.006-12"); !ok || !got.Equal(want) {
		t.Errorf("got %v, %v", got, ok)
	}
}

func TestResultsThatAreNotStrictEDN(t *testing.T) {
	t.Parallel()
	const text = `{:stats {:count 3, :by-f {:read {:count 1}}, :ok-count 2, :valid? true},
		:net {:share 1/3, :error #object[java.lang.Error 0x1f "a \"} b"], :valid? :unknown},
		:workload #a.B{:value' \}, :1 #"[(", :ns #:a{:b ##NaN}, :valid? false}, :valid? false}`
	got, err := parseEDN(iotest.OneByteReader(strings.NewReader(text)))
	want := result{Verdict: invalid, OK: 2, Total: 3, Reasons: []string{
		"the checker :net says unknown", "the checker :workload says invalid",
	}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, %v", got, err)
	}
	for n := range len(text) {
		if _, err := parseEDN(strings.NewReader(text[:n])); err == nil {
			t.Errorf("the first %d bytes gave a verdict", n)
		}
	}
}

// No path leads out of the store.
func FuzzPath(f *testing.F) {
	for _, p := range []string{
		"../secret", "echo/../../secret", "up/secret", "up", "absolute", "loop", `..\secret`, "\x00",
		"latest/../../../secret", "latest/.hidden", "/secret", "kafka/20251227T100000.000/results.json",
	} {
		f.Add(p)
	}
	s := filledServer(f)
	f.Fuzz(func(t *testing.T, p string) {
		w := get(s, fileURL(p))
		isListing := strings.Contains(w.Body.String(), ">secret<")
		if strings.Contains(w.Body.String(), secret) || isListing {
			t.Errorf("%q: %s", p, w.Body)
		}
	})
}

// Any file of results gives a verdict or an error.
func FuzzResults(f *testing.F) {
	for _, text := range storedFiles {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, format := range formats {
			r, err := format.parse(strings.NewReader(text))
			if err == nil && !slices.Contains([]string{valid, invalid, unknown}, r.Verdict) {
				t.Errorf("%s: %+v", format.file, r)
			}
		}
	})
}
