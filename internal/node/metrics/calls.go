package metrics

import (
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/seat-tenure/tenure/events"
)

// ownTools is the label of the tools that every seat has. No server can have this name.
const ownTools = "(own)"

// calls counts what agents call.
type calls struct {
	ended *prometheus.CounterVec
	took  *prometheus.HistogramVec

	mu      sync.Mutex
	servers map[string]bool // with series of their own; guarded by mu
}

func newCalls(r prometheus.Registerer) *calls {
	c := &calls{
		ended: prometheus.NewCounterVec(prometheus.CounterOpts{
			Name: "tenure_tool_calls_total",
			Help: "Calls of tools by agents, by the MCP server that has the tool, and by how they ended. The server (own) stands for the built-in tools that every seat has.",
		}, []string{"server", "outcome"}),
		took: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "tenure_tool_call_seconds", Help: "How long a call of a tool took, by the MCP server that has the tool.", Buckets: slow,
		}, []string{"server"}),
		servers: map[string]bool{},
	}
	r.MustRegister(c.ended, c.took)
	c.series(ownTools)
	return c
}

// series returns the name under which a server is counted, and makes its series.
func (c *calls) series(server string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.servers[server] && len(c.servers) >= maxGroups {
		server = otherGroups
	}
	if !c.servers[server] {
		c.servers[server] = true
		for _, how := range []events.CallOutcome{events.CallMade, events.CallFailed, events.CallRefused, events.CallUnknown} {
			c.ended.WithLabelValues(server, string(how))
		}
		c.took.WithLabelValues(server)
	}
	return server
}

// Called implements turn.Observer.
func (c *calls) Called(server string, how events.CallOutcome, took time.Duration) {
	if server == "" {
		server = ownTools
	}
	server = c.series(server)
	c.ended.WithLabelValues(server, string(how)).Inc()
	c.took.WithLabelValues(server).Observe(took.Seconds())
}
