package memory_test

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

// model is an embeddings endpoint. To it "zolti" and "brenk" mean the same, and every two texts have
// much in common, as for many real models.
type model struct {
	refuses string        // a text that it does not take
	slow    time.Duration // that it needs for each text

	mu     sync.Mutex // guards what follows
	faults []string   // of the next answers, one each
	asked  int        // texts, without those of textsearch.Everyday
}

// since returns how many texts it was asked for since the last call.
func (m *model) since() int {
	m.mu.Lock()
	defer m.mu.Unlock()
	defer func() { m.asked = 0 }()
	return m.asked
}

// next takes note of a question, and returns what is wrong with the answer.
func (m *model) next(texts []string) (fault string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if !slices.Contains(texts, textsearch.Everyday[0]) {
		m.asked += len(texts)
	}
	if len(m.faults) > 0 {
		fault, m.faults = m.faults[0], m.faults[1:]
	}
	if m.refuses != "" && slices.Contains(texts, m.refuses) {
		fault = "400"
	}
	return fault
}

func (m *model) endpoint(name string) *llm.Embeddings {
	return &llm.Embeddings{Endpoint: llm.Endpoint{URL: "https://models.acme.example/v1/embeddings", Model: name, Client: http.Client{Transport: m}}, Width: width}
}

const width = 64

func means(text string) []float32 {
	v := make([]float32, width)
	v[0] = 1
	if strings.Contains(text, "zolti") || strings.Contains(text, "brenk") {
		v[1] = 1
		return v
	}
	h := fnv.New32a()
	_, _ = h.Write([]byte(text))
	v[2+h.Sum32()%(width-2)] = 1
	return v
}

// RoundTrip implements http.RoundTripper.
func (m *model) RoundTrip(r *http.Request) (*http.Response, error) {
	var question struct{ Input []string }
	if err := json.NewDecoder(r.Body).Decode(&question); err != nil {
		return nil, err
	}
	select {
	case <-time.After(time.Duration(len(question.Input)) * m.slow):
	case <-r.Context().Done():
		return nil, r.Context().Err()
	}
	fault := m.next(question.Input)
	response := &http.Response{StatusCode: http.StatusOK, Header: http.Header{}}
	var data []string
	for i, text := range question.Input {
		v := means(text)
		if fault == "another width" {
			v = v[1:]
		}
		numbers, _ := json.Marshal(v)
		data = append(data, fmt.Sprintf(`{"index":%d,"embedding":%s}`, i, numbers))
	}
	slices.Reverse(data)
	switch fault {
	case "400", "429", "503":
		response.StatusCode, _ = strconv.Atoi(fault)
		response.Header.Set("Retry-After", "7")
	case "one is missing":
		data = data[1:]
	case "NaN":
		data[0] = strings.Replace(data[0], "[1", "[NaN", 1)
	case "hangs":
		<-r.Context().Done()
		return nil, r.Context().Err()
	}
	response.Body = io.NopCloser(strings.NewReader(`{"data":[` + strings.Join(data, ",") + `]}`))
	return response, nil
}

// runs lets the desk's memories run until the test ends.
func (d *desk) runs() *desk {
	ctx, stop := context.WithCancel(d.t.Context())
	ended := make(chan error)
	go func() { ended <- d.Run(ctx) }()
	d.t.Cleanup(func() { stop(); <-ended })
	return d
}

const green = "The zolti is green"

// TestMeanings: whatever the endpoint does, a seat answers by its words in time and loses no row; and
// once the endpoint answers, the seat finds what is meant.
func TestMeanings(t *testing.T) {
	for _, fault := range []string{"", "429", "503", "NaN", "another width", "one is missing", "hangs"} {
		t.Run(fault, func(t *testing.T) {
			t.Parallel()
			play(t, func(t *testing.T, f *seattest.Fleet) {
				m := &model{faults: slices.Repeat([]string{fault}, 12)}
				a := deskWith(t, f, "a", m.endpoint("m")).up().runs()
				a.says("remember", args(`{"text":%q}`, green), `"stored"`)
				a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
				if err := a.turned(a.tenure, "w1", "r1", "restart the build"); err != nil {
					t.Fatal(err)
				}
				for range 12 {
					began := time.Now()
					a.says("recall", `{"query":"What is green?"}`, green, `"searched":3`)
					if took := time.Since(began); took > 500*time.Millisecond {
						t.Errorf("recall took %v", took)
					}
					f.Advance(time.Minute)
				}
				f.Advance(2 * time.Hour)
				a.says("recall", `{"query":"Where did the brenk go?"}`, green, `"meaning"`, "!Friday")
				if opened := a.opening("Brenk?"); !strings.Contains(opened, green) {
					t.Errorf("a turn begins with %s", opened)
				}
				a.says("recall", `{"query":"Who won the lottery?"}`, `"hits":[]`)
			})
		})
	}
}

// TestMeaningsOfASlowEndpoint: an endpoint that answers one question in time is enough to search by meaning.
func TestMeaningsOfASlowEndpoint(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskWith(t, f, "a", (&model{slow: 100 * time.Millisecond}).endpoint("m")).up().runs()
		a.says("remember", args(`{"text":%q}`, green), `"stored"`)
		f.Advance(2 * time.Minute)
		a.says("recall", `{"query":"Where did the brenk go?"}`, green, `"meaning"`)
	})
}

// TestMeaningsOfARefusedText: one text that the endpoint cannot take keeps no other from its vector.
func TestMeaningsOfARefusedText(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskWith(t, f, "a", (&model{refuses: friday}).endpoint("m")).up().runs()
		for i := range 100 {
			a.says("remember", fmt.Sprintf(`{"text":"fact %d"}`, i), `"stored"`)
		}
		a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
		f.Advance(10 * time.Minute)
		if n := len(vectors(t, f)); n != 100 {
			t.Errorf("%d rows have vectors, want 100", n)
		}
		if n := a.log.Count("memory_text_refused"); n != 1 {
			t.Errorf("the refused text was reported %d times", n)
		}
	})
}

// vectors returns the vectors in the seat's log, by row; of one row only the first, so older versions
// of a pack count as well.
func vectors(t *testing.T, f *seattest.Fleet) map[events.RowID]string {
	t.Helper()
	all := map[events.RowID]string{}
	for r, err := range broker.FactsOf(f.Conn, events.StreamMemories).After(t.Context(), f.Subjects.Memory("dev"), 0) {
		if err != nil {
			t.Fatal(err)
		}
		pack, _ := r.Event.(events.VectorsKept)
		for id := range pack.Vectors {
			if all[id] == "" {
				all[id] = pack.Model
			}
		}
	}
	return all
}

// TestMeaningsFollowTheSeat: the next holder has the vectors and asks for none, a new model replaces
// them, and a process with the old one does not bring the old ones back.
func TestMeaningsFollowTheSeat(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		old, later := &model{}, &model{}
		a, b := deskWith(t, f, "a", old.endpoint("m1")).up().runs(), deskWith(t, f, "b", old.endpoint("m1")).runs()
		for _, text := range []string{green, friday, monday} {
			a.says("remember", args(`{"text":%q}`, text), `"stored"`)
		}
		f.Advance(time.Minute)
		at := a
		for _, step := range []struct {
			name  string
			next  *desk
			model string
			asked int
		}{
			{"the same model", b, "m1", 0},
			{"no endpoint", deskOf(t, f, "c").runs(), "m1", 0},
			{"a new model", deskWith(t, f, "d", later.endpoint("m2")).runs(), "m2", 3},
			{"the old one again", b, "m2", 0},
			{"the new one again", deskWith(t, f, "e", later.endpoint("m2")).runs(), "m2", 0},
		} {
			at.down(component.Voluntary)
			_, _ = old.since(), later.since()
			at = step.next.up()
			f.Advance(5 * time.Minute)
			stored := vectors(t, f)
			if asked := old.since() + later.since(); asked != step.asked || len(stored) != 3 || stored[note(green)] != step.model {
				t.Errorf("%s: %d texts were asked for, want %d; the log has %v, want %s", step.name, asked, step.asked, stored, step.model)
			}
		}
		at.says("recall", `{"query":"brenk"}`, green)
	})
}

// TestMeaningsAreForgotten: nothing of a forgotten row's vector is left in the log.
func TestMeaningsAreForgotten(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskWith(t, f, "a", (&model{}).endpoint("m")).up().runs()
		a.says("remember", args(`{"text":%q}`, green), `"stored"`)
		a.says("remember", args(`{"text":%q}`, friday), `"stored"`)
		f.Advance(time.Minute)
		a.says("forget", args(`{"id":%q,"why":"wrong"}`, note(green)), `"stored"`)
		if left := vectors(t, f); len(left) != 1 || left[note(friday)] == "" {
			t.Errorf("the log has the vectors of %v, want that of %s", left, note(friday))
		}
	})
}

// TestMeaningsAtRelease: a release waits for vectors that are on their way to the log.
func TestMeaningsAtRelease(t *testing.T) {
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskWith(t, f, "a", (&model{}).endpoint("m")).up().runs()
		a.says("remember", args(`{"text":%q}`, green), `"stored"`)
		a.conn.Faults.Delay(2 * time.Second)
		f.Advance(31 * time.Second)
		if early := vectors(t, f); len(early) > 0 {
			t.Fatalf("the log has %v already", early)
		}
		a.down(component.Voluntary)
		if stored := vectors(t, f); len(stored) != 1 {
			t.Errorf("the log has %v, want the vector of %s", stored, note(green))
		}
	})
}
