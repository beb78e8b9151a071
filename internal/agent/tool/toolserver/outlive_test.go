package toolserver_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/fleet/component"
)

// A call that is under way keeps its session when the seat leaves, and no other call begins.
func TestCallAtURLOutlivesItsSeat(t *testing.T) {
	t.Parallel()
	arrived, answer := make(chan struct{}), make(chan struct{})
	s := mcptest.New(t, mcptest.Handlers{"tools/call": func(r *mcptest.Request) {
		close(arrived)
		<-answer
		r.Reply(mcptest.Text("paid"))
	}})
	b := upWith(t, bankAt(s))
	kit, returned := b.turn(), make(chan error)
	pay := func() error {
		_, err := kit.Call(t.Context(), "bank__pay", json.RawMessage(`{}`))
		return err
	}
	go func() { returned <- pay() }()
	select {
	case <-arrived:
	case err := <-returned:
		t.Fatalf("the call did not reach the server: %v", err)
	}
	if err := b.Down(t.Context(), "writer", component.Fenced); err != nil {
		t.Error(err)
	}
	if open, _ := s.Sessions(); open != 1 {
		t.Error("the session was closed under the call")
	}
	if err := pay(); outcome(err) != "REFUSED" {
		t.Errorf("a new call: %v", err)
	}
	close(answer)
	if err := <-returned; err != nil {
		t.Errorf("the call under way: %v", err)
	}
	if open, _ := s.Sessions(); open != 0 {
		t.Error("the session stays open")
	}
}

// The lease may end while a call waits for a token, too.
func TestFenceIsAskedAfterTheLogin(t *testing.T) {
	t.Parallel()
	var logins, calls atomic.Int32
	bank := mcptest.New(t, mcptest.Handlers{"tools/call": func(r *mcptest.Request) {
		calls.Add(1)
		r.W.WriteHeader(http.StatusUnauthorized)
	}})
	login := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"access_token":"token-%d","expires_in":3600}`, logins.Add(1))
	}))
	t.Cleanup(login.Close)
	b := overlapping(t, toolserver.Spec{Name: "bank", URL: bank.URL, OAuth: &toolserver.ClientCredentials{TokenURL: login.URL, ClientID: "clerk", ClientSecret: "right"}})
	before, errLost := logins.Load(), errors.New("the lease is lost")
	_, err := b.begin(tool.WithFence(t.Context(), func() error {
		if logins.Load() > before {
			return errLost
		}
		return nil
	}))("bank__pay")
	if !errors.Is(err, errLost) || calls.Load() != 1 { // the first token was rejected
		t.Errorf("got %v after %d calls", err, calls.Load())
	}
}

// The lease may end while a call waits for a slot, and the call's context goes on.
func TestCallThatWaitedAsksTheFence(t *testing.T) {
	t.Parallel()
	var calls atomic.Int32
	bank := mcptest.New(t, mcptest.Handlers{"tools/call": func(r *mcptest.Request) {
		calls.Add(1)
		r.Reply(mcptest.Text("paid"))
	}})
	b, errLost := overlapping(t, toolserver.Spec{Name: "bank", URL: bank.URL, Calls: 1}), errors.New("the lease is lost")
	_, err := b.begin(tool.WithFence(t.Context(), func() error { return errLost }))("bank__pay")
	if !errors.Is(err, errLost) || outcome(err) != "REFUSED" || calls.Load() > 0 {
		t.Errorf("got %v after %d calls", err, calls.Load())
	}
	if _, err := b.begin(t.Context())("bank__pay"); err != nil {
		t.Errorf("the next call: %v", err)
	}
}
