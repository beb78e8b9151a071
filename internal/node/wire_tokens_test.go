package node_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
)

func TestDoubtfulTokensAreLoggedOnce(t *testing.T) {
	const doc = "company: {name: Acme}\nroles:\n- {handle: desk, runner: {echo: {}}}\n"
	var file atomic.Pointer[graph.Tokens]
	write := func(t *testing.T, seat string) {
		tokens, err := graph.ParseTokens("tokens", memoryToken+" admin\nweb:Zq3x9Lk2Vb7Hs0Wm4Tn8Yc send seats="+seat)
		if err != nil {
			t.Fatal(err)
		}
		file.Store(tokens)
	}
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, time.Minute)
		write(t, "dsek")
		h := boot(t, f, "a", []byte(doc), func(g *node.Given) { g.Config.API.Tokens, g.API.Tokens = "tokens", file.Load })
		expect := func(when, seat string, want int) {
			t.Helper()
			f.Advance(10 * time.Second)
			if got := h.logs.Count(`msg=api_token_doubtful .*file=tokens line=2 .*no seat ..` + seat); got != want {
				t.Errorf("%s: %d warnings of %s, want %d", when, got, seat, want)
			}
		}
		api := &frontDesk{t: t, node: h}
		expect("at the start", "dsek", 1)
		api.graphql(`{caller {role}}`, "caller")
		expect("after a request", "dsek", 1)
		h.apply(t, []byte(doc+"- {handle: ada, kind: human}\n"))
		expect("after a revision", "dsek", 2)
		write(t, "shop")
		api.graphql(`{caller {role}}`, "caller")
		expect("after the file has changed", "shop", 1)
	})
}

func TestTheFleetNamesNodesWithOtherTokens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, time.Minute)
		withFile := func(text string) func(*node.Given) {
			tokens, err := graph.ParseTokens("tokens", text)
			if err != nil {
				t.Fatal(err)
			}
			return func(g *node.Given) {
				g.Config.API.Tokens = "tokens"
				g.API.Tokens = func() *graph.Tokens { return tokens }
			}
		}

		doc := []byte("company: {name: Acme}\nroles: [{handle: desk, runner: {echo: {}}}]")
		api := &frontDesk{t: t, node: boot(t, f, "a", doc, withFile(memoryToken+" admin"))}
		b := boot(t, f, "b", nil, withFile(memoryToken+" admin"))
		boot(t, f, "c", nil, withFile(memoryToken+" admin\nold:Zq3x9Lk2Vb7Hs0Wm4Tn8Yc read"))
		boot(t, f, "without", nil, func(*node.Given) {})
		f.Advance(10 * time.Second)

		const query = `{fleet {tokenFiles {same different unknown}}}`
		api.graphql(query, `"same":\["a","b"\],"different":\["c"\],"unknown":\[\]`)
		b.twin.Kill()
		api.graphql(query, `"same":\["a"\],"different":\["c"\],"unknown":\["b"\]`)
	})
}
