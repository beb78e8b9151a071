package graph_test

import (
	"encoding/json"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/coder/websocket"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
)

const readersToken = "reader-0123456789"

func asReader(r *http.Request) *http.Request {
	r.Header.Set("Authorization", "Bearer "+readersToken)
	return r
}

// wide returns a JSON list of about size bytes.
func wide(item string, size int) json.RawMessage {
	return json.RawMessage("[" + strings.Repeat(item+",", size/(len(item)+1)-1) + "0]")
}

func TestWideVariablesAreNotDecoded(t *testing.T) {
	deps := acme(t).deps(t)
	deps.Tokens = tokens(t, "ann:"+annsToken+" admin", "reader:"+readersToken+" read")
	h := graph.New(deps)
	for _, item := range []string{`{"":0}`, `0`, `[]`, `{}`, `"\\"`, `{"":{"":{"\"":0}}}`} {
		r := request(`{caller{name}}`, vars{"unused": wide(item, 6_000_000)})
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		got := post(h, r)
		runtime.ReadMemStats(&after)
		if used := (after.TotalAlloc - before.TotalAlloc) >> 20; got.code() != "TOO_COMPLEX" || used > 50 {
			t.Errorf("%s: %d %.200s, with %d MiB", item, got.Status, got.Raw, used)
		}
	}
	if got := post(h, asReader(request(`{caller{name}}`, vars{"unused": wide(`{"":0}`, 60_000)}))); got.code() != "TOO_COMPLEX" {
		t.Errorf("a reader's small request: %d %.200s", got.Status, got.Raw)
	}
	if got := post(h, asReader(request(`{caller{name}}`, vars{"text": string(wide(`{"":0}`, 600_000))}))); got.Status != http.StatusOK {
		t.Errorf("JSON within a string: %d %.200s", got.Status, got.Raw)
	}
}

// TestWideMailSharesMemory: the heaviest mail is taken, but not many of them at once.
func TestWideMailSharesMemory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := acme(t)
		h := graph.New(w.deps(t))
		data := wide(strings.Repeat(`{"":`, 20)+"0"+strings.Repeat("}", 20), events.MaxMailData)
		first := make(chan answer)
		go func() { first <- post(h, request(send, message(vars{"data": data, "wait": "PT1M"}))) }()
		synctest.Wait()
		if got := post(h, request(send, message(vars{"data": data}))); got.code() != "UNAVAILABLE" {
			t.Errorf("beside the first: %.200s", got.Raw)
		}
		w.complete("ada", "mail-7")
		for _, got := range []answer{<-first, post(h, request(send, message(vars{"data": data})))} {
			if got.Status != http.StatusOK || got.code() != "" {
				t.Errorf("alone: %.200s", got.Raw)
			}
		}
	})
}

func TestWideSocketMessages(t *testing.T) {
	for _, kind := range []string{"connection_init", "subscribe"} {
		synctest.Test(t, func(t *testing.T) {
			s := &socket{t, live(t).dial(t)}
			defer s.conn.CloseNow()
			text, _ := json.Marshal(vars{"type": kind, "id": "1", "payload": vars{"variables": vars{"unused": wide(`{"":0}`, 60_000)}}})
			if err := s.conn.Write(t.Context(), websocket.MessageText, text); err != nil {
				t.Fatal(err)
			}
			if got := s.read(); !strings.Contains(string(got.Payload), "Too many values") {
				t.Errorf("%s: got %s %s", kind, got.Type, got.Payload)
			}
		})
	}
}
