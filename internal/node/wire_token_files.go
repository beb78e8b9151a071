package node

import (
	"context"

	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/tokenfiles"
	"github.com/seat-tenure/tenure/internal/broker/peer"
)

// wireTokenFiles lets the API say which nodes accept other tokens than this one.
func (n *Node) wireTokenFiles() module {
	hasFile := n.API != nil && n.Config.API.Tokens != ""
	own := func(salt string) string {
		if !hasFile {
			return ""
		}
		return n.API.Tokens().Fingerprint(salt)
	}
	method := peer.Method[string, string]{
		Name: "token-file", Bus: n.bus, Self: n.self,
		Handle: func(_ context.Context, salt string) (string, error) { return own(salt), nil },
	}

	compare := func(ctx context.Context) (tokenfiles.Comparison, error) {
		nodes, err := n.unlapsedNodes()
		if err != nil {
			return tokenfiles.Comparison{}, err
		}
		return tokenfiles.Compare(ctx, own, nodes, method.Call), nil
	}

	m := module{peers: []func(){method.Serve}}
	if hasFile {
		m.api = func(d *graph.Deps) { d.CompareTokens = compare }
	}

	return m
}
