package metrics

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
)

// Host is the seats of this process.
type Host interface {
	Held() []string
	// Unproven tells how long each undead seat has been one (O3).
	Unproven() map[string]time.Duration
	// Silent returns the processes that have not renewed for a heartbeat and can still do so.
	Silent() map[events.Incarnation]events.Silence
}

// Copies tells what the copies of streams are worth now.
type Copies interface {
	Copy(st events.Stream) projections.Copy
}

// LogClock knows the log's head.
type LogClock interface {
	Head() uint64
}

// State is what a scrape looks at. Nothing of it may wait for another machine.
type State struct {
	Host      Host
	Copies    Copies
	Streams   []events.Stream            // of Copies
	Foreign   func(events.Stream) uint64 // foreign messages in it
	LogClock  LogClock
	Connected func() bool     // to a broker that answers
	NotReady  func() []string // what keeps the node from its work
	// StoreStopped says whether the server that the node carries refuses writes until it is
	// restarted; nil: it carries none.
	StoreStopped func() bool
	// MissingReplicas, unless nil, counts the replicas of the event log that are not current.
	MissingReplicas func() (n int, known bool)
	// Leads, unless nil, reports whether the broker in this node leads FLEET.
	Leads func() bool
}

// Read makes scrapes look at st.
func (s *Set) Read(st State) { s.registry.MustRegister(newState(st)) }

// state reads at each scrape what is a fact of the moment.
type state struct {
	of State

	running, unproven, unprovenAge, silent, silentLapse, ready, connected, storeStopped, head *prometheus.Desc
	position, lag, copyState, foreign, missingReplicas, leads                                 *prometheus.Desc
}

func newState(of State) *state {
	desc := func(name, help string, labels ...string) *prometheus.Desc {
		return prometheus.NewDesc(name, help, labels, nil)
	}
	return &state{
		of:      of,
		running: desc("tenure_node_seats", "Seats that this node runs now, of all groups."),
		unproven: desc("tenure_seats_unproven",
			"Seats whose teardown this node could not prove. Each stays here until it is proven or the process ends."),
		unprovenAge: desc("tenure_seats_unproven_oldest_seconds",
			"The longest time for which a seat on this node has been unproven; 0 if none is."),
		silent: desc("tenure_nodes_silent",
			"Other nodes that had not renewed their presence for a heartbeat when this node last looked, and whose leases have not lapsed."),
		silentLapse: desc("tenure_nodes_silent_lapse_seconds",
			"How long until the first silent node's presence lapses and other nodes may take its seats. Quick seats move sooner. There is no such series while no node is silent."),
		ready:     desc("tenure_node_ready", "1 while /ready says yes."),
		connected: desc("tenure_broker_connected", "1 while the broker answers."),
		storeStopped: desc("tenure_broker_store_stopped",
			"1 once the broker in this node refuses writes to the log, which lasts until the node is restarted. Only nodes that host a replica have this series."),
		leads: desc("tenure_broker_leader",
			"1 while the broker in this node leads the stream FLEET. By default, the leaders of most other streams move there too. Only the servers of an embedded cluster have this series."),
		missingReplicas: desc("tenure_log_replicas_missing",
			"How many replicas of the event log are offline or behind, for the stream that has the fewest current replicas. There is no such series without replication, or while a stream has no leader."),
		head: desc("tenure_log_clock_head",
			"The highest position of the event log that this node's log clock has seen."),
		position: desc("tenure_projection_position", "The position up to which the view has applied the stream's events.", "stream"),
		lag: desc("tenure_projection_lag_events",
			"How many of the stream's events the view has not applied yet. There is no such series while that is not known.", "stream"),
		copyState: desc("tenure_projection_state",
			"1 for the state that the view's copy of the stream is in, 0 for the others.", "stream", "state"),
		foreign: desc("tenure_foreign_messages_total",
			"Messages that are not events, and that came into the stream since this node started.", "stream"),
	}
}

// copyStates are all there are, so that each has a series.
var copyStates = []projections.CopyState{
	projections.CopyCurrent, projections.CopyBehind, projections.CopyRebuilding,
	projections.CopyOutOfService, projections.CopyUnknown,
}

// Describe implements prometheus.Collector.
func (s *state) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{
		s.running, s.unproven, s.unprovenAge, s.silent, s.silentLapse, s.ready, s.connected, s.storeStopped, s.head, s.position, s.lag, s.copyState, s.foreign, s.missingReplicas, s.leads,
	} {
		to <- d
	}
}

// Collect implements prometheus.Collector.
func (s *state) Collect(to chan<- prometheus.Metric) {
	send := func(d *prometheus.Desc, value float64, labels ...string) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, labels...)
	}
	oldest, unproven := time.Duration(0), s.of.Host.Unproven()
	for _, age := range unproven {
		oldest = max(oldest, age)
	}
	send(s.running, float64(len(s.of.Host.Held())))
	send(s.unproven, float64(len(unproven)))
	send(s.unprovenAge, oldest.Seconds())
	silent := s.of.Host.Silent()
	send(s.silent, float64(len(silent)))
	if len(silent) > 0 {
		first := slices.MinFunc(slices.Collect(maps.Values(silent)), func(x, y events.Silence) int { return cmp.Compare(x.Lapses, y.Lapses) })
		send(s.silentLapse, first.Lapses.Seconds())
	}
	send(s.ready, truth(len(s.of.NotReady()) == 0))
	send(s.connected, truth(s.of.Connected()))
	if s.of.StoreStopped != nil {
		send(s.storeStopped, truth(s.of.StoreStopped()))
	}
	if s.of.Leads != nil {
		send(s.leads, truth(s.of.Leads()))
	}
	if s.of.MissingReplicas != nil {
		if n, known := s.of.MissingReplicas(); known {
			send(s.missingReplicas, float64(n))
		}
	}
	send(s.head, float64(s.of.LogClock.Head()))
	for _, st := range s.of.Streams {
		stream, c := strings.ToLower(string(st)), s.of.Copies.Copy(st)
		send(s.position, float64(c.Position), stream)
		to <- prometheus.MustNewConstMetric(s.foreign, prometheus.CounterValue, float64(s.of.Foreign(st)), stream)
		if c.LagKnown {
			send(s.lag, float64(c.Lag), stream)
		}
		for _, is := range copyStates {
			send(s.copyState, truth(c.State == is), stream, strings.ToLower(string(is)))
		}
	}
}

func truth(is bool) float64 {
	if is {
		return 1
	}
	return 0
}
