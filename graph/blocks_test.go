package graph_test

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
)

// plainBlocks names senders without a key, and stores nothing. Some names make it fail.
type plainBlocks struct{}

func (plainBlocks) Has(context.Context, string) (bool, error) { return false, nil }

func (plainBlocks) Digest(_ context.Context, sender string) (string, error) {
	return events.RowKey(sender), nil
}

func (plainBlocks) Set(ctx context.Context, digest string, _ bool, _ string) error {
	switch digest {
	case events.RowKey("lost"):
		return events.ErrUnknown
	case events.RowKey("broken"):
		return io.ErrUnexpectedEOF
	case events.RowKey("slow"):
		<-ctx.Done()
		return ctx.Err()
	}
	return nil
}

func TestBlocksAnswer(t *testing.T) {
	w := acme(t)
	w.add(t, events.StreamFleet, events.SenderBlocked{Digest: events.RowKey("spam"), By: "bo"})
	deps := w.deps(t)
	deps.Blocks = plainBlocks{}
	stray := events.RowKey("a sender whose name looks like a digest")
	for query, want := range map[string]string{
		`{ senderBlock(id: "spam") { blocked by } }`:                       `{"blocked":true,"by":"bo"}`,
		`{ senderBlock(id: "` + events.RowKey("spam") + `") { blocked } }`: `{"blocked":true}`,
		`{ senderBlock(id: "` + stray + `") { digest } }`:                  events.RowKey(stray),
		`{ senderBlock(id: "a\nb") { blocked } }`:                          "without control characters",
		`mutation { blockSender(id: "ada") { blocked } }`:                  "it is a seat",
		`mutation { blockSender(id: "zoe") { digest } }`:                   events.RowKey("zoe"),
		`mutation { blockSender(id: "Zoe <z@example.net>") { digest } }`:   events.RowKey("z@example.net"),
		`mutation { blockSender(id: "@example.net") { blocked } }`:         "only a part",
		`mutation { blockSender(id: "broken") { blocked } }`:               "INTERNAL",
		`mutation { unblockSender(id: "lost") { blocked } }`:               `"outcome":"unknown"`,
	} {
		if got := post(graph.New(deps), request(query, nil)); !strings.Contains(got.Raw, want) {
			t.Errorf("%s: got %s, want %s", query, got.Raw, want)
		}
	}
}

func TestBlocksThatAreNotKnown(t *testing.T) {
	atDesk(t, "", "admin", func(d *desk) {
		d.want(`{ senderBlock(id: "spam") { blocked } }`, "only a running node has the key")
		d.deps.Blocks = plainBlocks{}
		d.want(`mutation { blockSender(id: "slow") { blocked } }`, `"outcome":"unknown"`)
	})
}

func TestBlocksAreBounded(t *testing.T) {
	w := acme(t)
	for n := range 5000 {
		w.add(t, events.StreamFleet, events.SenderBlocked{Digest: events.RowKey(strconv.Itoa(n)), By: "bo"})
	}
	deps := w.deps(t)
	deps.Blocks = plainBlocks{}
	for field, want := range map[string]string{`blockSender(id: "new")`: "too_many_blocks", `blockSender(id: "7")`: `"blocked":true`, `unblockSender(id: "new")`: `"blocked":false`} {
		if got := post(graph.New(deps), request(`mutation { `+field+` { blocked } }`, nil)); !strings.Contains(got.Raw, want) {
			t.Errorf("%s: got %s, want %s", field, got.Raw, want)
		}
	}
}

func TestTheExportOfASenderIsForAdmins(t *testing.T) {
	for _, c := range []struct {
		role, body string
		want       int
	}{
		{"admin", `{"id":"kim"}`, http.StatusOK},
		{"admin", `{"id":""}`, http.StatusBadRequest},
		{"admin", `kim`, http.StatusBadRequest},
		{"operate", `{"id":"kim"}`, http.StatusForbidden},
	} {
		deps := acme(t).deps(t)
		deps.Tokens = tokens(t, "ann:"+annsToken+" "+c.role)
		deps.ExportSender = func(_ context.Context, w io.Writer, sender string) error {
			_, err := io.WriteString(w, "all of "+sender)
			return err
		}
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "http://localhost/senders/export", strings.NewReader(c.body))
		r.Header.Set("Authorization", "Bearer "+annsToken)
		graph.New(deps).ServeHTTP(w, r)
		if w.Code != c.want || (w.Body.String() == "all of kim") != (c.want == http.StatusOK) {
			t.Errorf("%s sends %s: got %d %s, want %d", c.role, c.body, w.Code, w.Body, c.want)
		}
	}
}

// A caller must not take the beginning of an archive for all of it.
func TestAnExportOfASenderThatFails(t *testing.T) {
	failAfter := func(written string) func(context.Context, io.Writer, string) error {
		return func(_ context.Context, w io.Writer, _ string) error {
			if written != "" {
				io.WriteString(w, written)
			}
			return io.ErrUnexpectedEOF
		}
	}
	for name, c := range map[string]struct {
		export func(context.Context, io.Writer, string) error
		want   int // 0 if the answer breaks off
	}{"no node runs": {nil, http.StatusForbidden}, "at once": {failAfter(""), http.StatusInternalServerError}, "midway": {failAfter("PK"), 0}} {
		deps := acme(t).deps(t)
		deps.ExportSender = c.export
		w := httptest.NewRecorder()
		func() {
			defer func() {
				cause, _ := recover().(error)
				if brokeOff := errors.Is(cause, http.ErrAbortHandler); brokeOff != (c.want == 0) || !brokeOff && w.Code != c.want {
					t.Errorf("%s: got %d %s; it broke off: %t", name, w.Code, w.Body, brokeOff)
				}
			}()
			graph.New(deps).ServeHTTP(w, asAnn(httptest.NewRequest(http.MethodPost, "http://localhost/senders/export", strings.NewReader(`{"id":"kim"}`))))
		}()
	}
}
