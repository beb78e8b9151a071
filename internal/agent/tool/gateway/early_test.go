package gateway_test

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
)

// request is a call of the tool wait, under a name of its own.
func request(ctx context.Context, t *testing.T, g *gateway.Gateway, token, name string) *http.Request {
	t.Helper()
	body := strings.NewReader(`{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"wait","arguments":{},"_meta":{"callId":"` + name + `"}}}`)
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, g.URL(), body)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/json")
	r.Header.Set("Accept", "application/json, text/event-stream")
	r.Header.Set("Authorization", "Bearer "+token)
	return r
}

// TestSlowAnswerBeginsEarly: a client that waits for a slow answer hears that it is under way, and then reads the
// answer whole.
func TestSlowAnswerBeginsEarly(t *testing.T) {
	t.Parallel()
	g := listening(t)
	g.Early(time.Millisecond)
	serving(t, g)
	heard := make(chan struct{})
	wait := tool.New("wait", "Waits.", false, func(context.Context, tool.Call, struct{}) (any, error) { return nil, nil })
	session := g.Open(t.Context(), []tool.Tool{wait}, func(context.Context, string, string, json.RawMessage) (json.RawMessage, error) {
		<-heard
		return json.RawMessage(`"done"`), nil
	})
	defer session.Close()
	answer, err := http.DefaultClient.Do(request(t.Context(), t, g, session.Token, "")) // it has a header already
	if err != nil {
		t.Fatal(err)
	}
	defer answer.Body.Close()
	lines := bufio.NewScanner(answer.Body)
	if !lines.Scan() || lines.Text() != ": the call is under way" || answer.Header.Get("Content-Type") != "text/event-stream" {
		t.Errorf("first it reads %q, of type %s", lines.Text(), answer.Header.Get("Content-Type"))
	}
	close(heard)
	last := ""
	for lines.Scan() {
		if data, is := strings.CutPrefix(lines.Text(), "data: "); is {
			last += data
		}
	}
	if want := `{"jsonrpc":"2.0","id":1,"result":{"content":[{"type":"text","text":"\"done\""}]}}`; last != want {
		t.Errorf("then it reads %s, want %s", last, want)
	}
}

// TestClosedRequest: an agent that closes a request ends its call. When the call comes again under the same name, it is
// done again only if that repeats nothing.
func TestClosedRequest(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		outside bool
		calls   int
		reads   string
	}{
		"a call that reaches outside": {true, 1, "which may have been done"},
		"a call that reads":           {false, 2, "call 2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := serve(t)
			begun, ended, calls := make(chan struct{}), make(chan error), 0
			wait := tool.New("wait", "Waits once.", c.outside, func(context.Context, tool.Call, struct{}) (any, error) { return nil, nil })
			session := g.Open(t.Context(), []tool.Tool{wait}, func(ctx context.Context, _, _ string, _ json.RawMessage) (json.RawMessage, error) {
				if calls++; calls > 1 {
					return json.RawMessage(`"call 2"`), nil
				}
				close(begun)
				<-ctx.Done()
				ended <- context.Cause(ctx)
				return nil, context.Cause(ctx)
			})
			defer session.Close()
			ctx, closes := context.WithCancel(t.Context())
			gone := make(chan error)
			go func() {
				answer, err := http.DefaultClient.Do(request(ctx, t, g, session.Token, "same"))
				if err == nil {
					_ = answer.Body.Close()
				}
				gone <- err
			}()
			<-begun
			closes()
			if err := <-gone; !errors.Is(err, context.Canceled) {
				t.Errorf("the closed request: %v", err)
			}
			if err := <-ended; err == nil || !strings.Contains(err.Error(), "stopped waiting") {
				t.Errorf("the call ended because %v", err)
			}
			if _, text := ask(t, g, session.Token, "same"); !strings.Contains(text, c.reads) || calls != c.calls {
				t.Errorf("after %d calls it reads %s, want %q", calls, text, c.reads)
			}
		})
	}
}
