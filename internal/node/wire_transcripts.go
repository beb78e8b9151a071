package node

import (
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/node/transcript"
)

// wireTranscripts keeps what agents write on this node, and collects for the API what they wrote on any.
func (n *Node) wireTranscripts() (*transcript.Transcripts, module) {
	here := transcript.New()
	collector := &transcript.Collector{Here: here, Self: n.self, Bus: n.bus, View: n.view}
	return here, module{
		loops: []task{here.Run},
		api:   func(d *graph.Deps) { d.Transcripts = collector },
		peers: []func(){collector.Serve},
	}
}
