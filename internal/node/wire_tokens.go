package node

import (
	"sync"

	"github.com/seat-tenure/tenure/graph"
)

// wireTokens warns of mistakes in the file of tokens: once for each revision of the company, and when the file has been
// read again.
func (n *Node) wireTokens() module {
	if n.API == nil || n.Config.API.Tokens == "" {
		return module{}
	}
	var (
		mu      sync.Mutex // guards what was checked last
		checked *graph.Tokens
		against uint64
	)
	current := func() *graph.Tokens {
		tokens := n.API.Tokens()
		c, revision := n.roster.InForce()
		mu.Lock()
		defer mu.Unlock()
		if tokens == checked && revision == against {
			return tokens
		}
		checked, against = tokens, revision
		for _, w := range tokens.Warnings(c) {
			n.Log.Warn("api_token_doubtful", "file", n.Config.API.Tokens, "line", w.Line, "why", w.Message, "do", w.Fix)
		}
		return tokens
	}
	return module{api: func(d *graph.Deps) { d.Tokens = current }, revised: func() { current() }}
}
