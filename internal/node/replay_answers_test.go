package node_test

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
	"github.com/seat-tenure/tenure/internal/node/replay"
	"github.com/seat-tenure/tenure/test/replaytest"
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
func replayed(t *testing.T, history []byte) (l *memoryListener, stop func()) {
	r, err := replay.Open(t.Context(), bytes.NewReader(history), bytes.NewReader(history), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	l, served := newMemoryListener(), make(chan error)
	ctx, cancel := context.WithCancel(t.Context())
	go func() { served <- r.Serve(ctx, l, memoryToken, slog.New(slog.DiscardHandler)) }()
	return l, func() {
		cancel()
		if err := errors.Join(<-served, r.Close()); err != nil {
			t.Error(err)
		}
	}
}

// afterABusyDay runs test with the export and the live answers of a fleet that has had some of everything: a killed
// node, an approval, a question that waits, parked mail and an erasure.
func afterABusyDay(t *testing.T, test func(t *testing.T, history, answers []byte)) {
	const keys = "    budget: {turns: {day: 100}}\n    schedules: [{name: s, every: 50s, data: {text: hello}}]\nestate: {}\n"
	atFrontDesk(t, keys, func(t *testing.T, d *frontDesk) {
		send := func(id, sender, text string) {
			m := events.Mail{Handle: "support", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Sender: sender}
			m.Data, m.Baggage.ReplyTo = []byte(`{"text":"`+text+`"}`), "slack:C"+id[len(id)-1:]
			if _, err := d.Op.Send(t.Context(), m); err != nil {
				t.Fatal(err)
			}
			d.Advance(5 * time.Second)
		}
		d.graphql(`mutation {addTask(title: "Count the stock") {id} a: writePage(path: "returns", text: "30 days") {version}}`, `"version":1`)
		d.graphql(`mutation {writePage(path: "returns", text: "60 days", version: 1) {version}}`, `"version":2`)
		d.api("PUT /files/notes.txt", "a,1", `200`)
		if _, err := d.node.Store.Stream(events.StreamMail).Append(t.Context(), events.Write{Subject: d.Subjects.Mail("store", events.Inbox), Data: []byte("?")}); err != nil {
			t.Fatal(err)
		}
		send("order-1", "shop:ines", "ask store")
		send("order-2", "shop:otto", "slow")
		d.failOver()
		d.decide(`approveJob(id: %q)`)
		d.Advance(time.Minute)
		send("order-3", "shop:otto", "ask ada")
		send("order-4", "shop:gone", "forget me")
		d.graphql(`mutation {erase(sender: "shop:gone", reason: "asked for") {id}}`, `"id"`)
		d.Advance(10 * time.Second)
		d.graphql(`{erasures {edges {node {done}}}}`, `"done":true`)

		history, answers, err := replaytest.Record(askerAt(d.node.API.Listener.(*memoryListener)), func() ([]byte, error) {
			return []byte(d.api("GET /events", "", `(?s)200 (.*)`)[1] + "\n"), nil
		})
		if err != nil {
			t.Fatal(err)
		}
		d.node.twin.Kill()
		d.Advance(400 * 24 * time.Hour) // longer than anything is kept
		test(t, history, answers)
	})
}

// Every field of the schema has the same value on a live node and in a replay of its export, also long afterwards.
func TestReplayAgreesWithALiveNode(t *testing.T) {
	afterABusyDay(t, func(t *testing.T, history, answers []byte) {
		for _, want := range []string{ // else the two could agree on nothing
			`"title":"Count the stock"`, `"text":"30 days"`, `"excerpt":"60 days"`, `"path":"notes.txt","size":3`, `"lastOutcome":"sent"`,
			`"state":"WAITING"`, `"turns":[1-9]\d*,"unpricedTokens"`, `"missingSteps":0`, `"tool":"ask","to":"store"`, `the work of support was erased`,
			`"sender":"shop:ines".*"movedFrom":"n1","moveReason":"lapsed".*"approvedBy":"ops".*"handle":"store".*"text":"re: in stock","to":"slack:C1","delivery":"posted"`,
			`explainTurn\(handle: \\"store.*"sender":"shop:ines"`, // a colleague's turn leads back to who asked
		} {
			if !regexp.MustCompile(want).Match(answers) {
				t.Errorf("no live answer has %s", want)
			}
		}
		for _, found := range regexp.MustCompile(`"errors".{0,300}|.{0,100}(shop:gone|forget me|slack:C4)`).FindAll(answers, 5) {
			t.Errorf("a live answer has %s", found)
		}
		l, stop := replayed(t, history)
		defer stop()
		if err := replaytest.Compare(askerAt(l), answers); err != nil {
			t.Error(err)
		}
	})
}
