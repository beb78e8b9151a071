package process_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/replaytest"
	"github.com/seat-tenure/tenure/replay"
)

// askerAt posts queries to the API on l.
func askerAt(l *memoryListener) replaytest.Asker {
	return func(query string) ([]byte, error) {
		body, _ := json.Marshal(map[string]string{"query": query})
		got := l.request("POST /graphql", string(body), http.Header{"Authorization": {"Bearer " + memoryToken}, "Content-Type": {"application/json"}})
		_, answer, _ := strings.Cut(got, " ")
		return []byte(answer), nil
	}
}

// replayed serves an export until stop is called.
func replayed(t *testing.T, history []byte) (ask replaytest.Asker, stop func()) {
	r, err := replay.Open(t.Context(), bytes.NewReader(history), bytes.NewReader(history), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	l, served := newMemoryListener(), make(chan error)
	ctx, cancel := context.WithCancel(t.Context())
	go func() { served <- r.Serve(ctx, l, memoryToken, slog.New(slog.DiscardHandler)) }()
	return askerAt(l), func() {
		cancel()
		if err := errors.Join(<-served, r.Close()); err != nil {
			t.Error(err)
		}
	}
}

// Every field of the schema has the same value on a live node and in a replay of its export, also long afterwards.
func TestReplayAgreesWithALiveNode(t *testing.T) {
	const keys = "    budget: {turns: {day: 100}}\n    schedules: [{name: s, every: 50s, data: {text: hello}}]\nestate: {}\n"
	atFrontDesk(t, keys, func(t *testing.T, d *frontDesk) {
		const post = "POST /seats/support/mail?wait=5s"
		d.graphql(`mutation {addTask(title: "Count the stock") {id} a: writePage(path: "returns", text: "30 days") {version}}`, `"version":1`)
		d.graphql(`mutation {writePage(path: "returns", text: "60 days", version: 1) {version}}`, `"version":2`)
		d.api("PUT /files/prices.csv", "a,1", `200`)
		m := events.Mail{Handle: "support", Mailbox: events.Inbox, ID: "order-1", Type: events.TaskAssigned, Time: time.Now(), Sender: "shop:ines"}
		m.Data, m.Baggage.ReplyTo = []byte(`{"text":"ask store"}`), "slack:C1"
		if _, err := d.Op.Send(t.Context(), m); err != nil {
			t.Fatal(err)
		}
		d.Advance(5 * time.Second)
		d.api("POST /seats/support/mail", `{"text":"slow"}`, `202`, "Idempotency-Key", "order-2")
		d.Advance(time.Second)
		d.failOver()
		d.decide(`approveJob(id: %q)`)
		d.Advance(time.Minute)
		d.api(post, `{"text":"ask ada"}`, `200`, "Idempotency-Key", "order-3")
		d.Advance(5 * time.Second)

		api := d.node.API.Listener.(*memoryListener)
		history, answers, err := replaytest.Record(askerAt(api), func() ([]byte, error) {
			return []byte(d.api("GET /events", "", `(?s)200 (.*)`)[1] + "\n"), nil
		})
		if err != nil {
			t.Fatal(err)
		}
		for _, want := range []string{ // else the two could agree on nothing
			`"title":"Count the stock"`, `"text":"30 days"`, `"excerpt":"60 days"`, `"path":"prices.csv","size":3`, `"lastOutcome":"sent"`,
			`"state":"WAITING"`, `"turns":[1-9]\d*,"unpricedTokens"`, `"missingSteps":0`, `"tool":"ask","to":"store"`,
			`"sender":"shop:ines".*"movedFrom":"n1","moveReason":"lapsed".*"approvedBy":"ops".*"handle":"store".*"text":"re: in stock","to":"slack:C1","delivery":"posted"`,
		} {
			if !regexp.MustCompile(want).Match(answers) {
				t.Errorf("no live answer has %s", want)
			}
		}
		if refused := regexp.MustCompile(`(?m)^.*"errors".*$`).Find(answers); refused != nil {
			t.Errorf("the live node refused %.100s: %s", refused, refused[bytes.Index(refused, []byte(`"errors"`)):])
		}
		d.node.twin.Kill()
		d.Advance(400 * 24 * time.Hour)
		ask, stop := replayed(t, history)
		defer stop()
		if err := replaytest.Compare(ask, answers); err != nil {
			t.Error(err)
		}
	})
}
