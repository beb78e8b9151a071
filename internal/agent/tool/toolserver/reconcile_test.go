package toolserver_test

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/fleet/component"
)

func permutations(steps ...string) (all [][]string) {
	if len(steps) == 1 {
		return [][]string{steps}
	}
	for i, last := range steps {
		for _, rest := range permutations(slices.Concat(steps[:i], steps[i+1:])...) {
			all = append(all, append(slices.Clone(rest), last))
		}
	}
	return all
}

// TestChangesInEveryOrder, each either finished before the next or overtaken by it: a new turn has the newest revision
// and secret, a turn under way keeps its servers, and teardown leaves nothing.
func TestChangesInEveryOrder(t *testing.T) {
	t.Parallel()
	s := mcptest.New(t, mcptest.Handlers{"tools/call": func(r *mcptest.Request) {
		r.Reply(mcptest.Text(r.HTTP.URL.Path + r.HTTP.Header.Get("Key")))
	}})
	for _, settle := range []bool{true, false} {
		for _, order := range permutations("revision", "rollback", "rotation", "turn", "teardown") {
			t.Run(fmt.Sprint(strings.Join(order, "-"), "-", settle), func(t *testing.T) {
				path, key := "/v1", "old"
				spec := func() toolserver.Spec {
					return toolserver.Spec{Name: "bank", URL: s.URL + path, Headers: map[string]string{"Key": key}}
				}
				b := upWith(t, spec())
				kit, want, down := b.turn(), path+key, false
				for _, step := range append(order, "turn") {
					switch step {
					case "revision", "rollback":
						path = map[string]string{"revision": "/v2", "rollback": "/v1"}[step]
						b.desire(spec())
						b.Applied()
					case "rotation":
						key = "new"
						b.desire(spec())
					case "turn":
						kit, want = b.turn(), path+key
					case "teardown":
						if err := b.Down(t.Context(), "writer", component.Voluntary); err != nil {
							t.Fatal(err)
						}
						down = true
					}
					if settle {
						b.Settled()
					}
					got, err := kit.Call(t.Context(), "bank__pay", nil)
					if down && outcome(err) != "REFUSED" || !down && string(got) != mcptest.Text(want) {
						t.Fatalf("after %s the turn got %s, %v; want %s", step, got, err, want)
					}
				}
				if open, _ := s.Sessions(); settle && open > 0 { // an interrupted handshake never learns its session's id
					t.Errorf("%d sessions are left", open)
				}
			})
		}
	}
}

func (b *bench) desire(specs ...toolserver.Spec) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.specs = specs
}

// TestTurnThatCannotWaitKeepsItsServers when the new ones are ready after all.
func TestTurnThatCannotWaitKeepsItsServers(t *testing.T) {
	t.Parallel()
	ctx, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	ready := make(chan struct{})
	slow := mcptest.New(t, mcptest.Handlers{"tools/list": func(r *mcptest.Request) { giveUp(); <-ready; r.Reply(mcptest.Tools("new")) }})
	b := upWith(t, bankAt(mcptest.New(t, nil)))
	b.desire(bankAt(slow))
	kit, _ := tool.NewKit(tool.Run{ID: "run"}, b.Servers.Tools(ctx, "writer"))
	close(ready)
	b.Settled()
	if _, err := kit.Call(t.Context(), "bank__pay", nil); err != nil {
		t.Error(err)
	}
	b.expect("bank__new", "MADE", "")
}

// TestUnreachableServerIsReported, and one whose tool fails is not.
func TestUnreachableServerIsReported(t *testing.T) {
	t.Parallel()
	s := mcptest.New(t, mcptest.Handlers{"tools/call": func(r *mcptest.Request) { r.W.WriteHeader(http.StatusBadGateway) }})
	b, reported := newBench(t, bankAt(s)), make(chan string, 999)
	b.Unreachable = func(handle string) { reported <- handle }
	if err := b.up(); err != nil {
		t.Fatal(err)
	}
	for range 5 {
		b.expect("bank__pay", "UNKNOWN", "Bad Gateway")
	}
	if b.Settled(); len(reported) > 0 {
		t.Fatal("a server that answers was reported")
	}
	s.Close()
	b.call("bank__pay", `{}`) // it may meet a connection that is closing
	if got := <-reported; got != "writer" {
		t.Errorf("got %s", got)
	}
	b.expect("bank__pay", "REFUSED", "connection refused")
}
