package metrics

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/seat-tenure/tenure/internal/turn"
)

// maxSeats is how many seats of a node have series of their own: those whose
// turns failed last, then those that work longest. A node may run thousands.
const maxSeats = 50

// bySeat keeps a record of each seat that worked here, and shows the first
// maxSeats of them.
type bySeat struct {
	failed, took, waited *prometheus.Desc

	mu       sync.Mutex
	of       map[string]seatRecord // guarded by mu
	failures uint64                // of all seats; guarded by mu
}

type seatRecord struct {
	failed, ended, first uint64 // attempts that failed, that are over, and that were the first of their mail
	took, waited         time.Duration
	last                 uint64 // which of the node's failures was the seat's last
}

func newBySeat() *bySeat {
	label := []string{"seat"}
	return &bySeat{
		failed: prometheus.NewDesc("tenure_seat_turns_failed_total",
			"Attempts at turns of the seat that failed on this node: outcomes failed, broke and panicked.", label, nil),
		took: prometheus.NewDesc("tenure_seat_turn_seconds",
			"How long attempts at turns of the seat took on this node.", label, nil),
		waited: prometheus.NewDesc("tenure_seat_mailbox_wait_seconds",
			"How long the seat's mail waited until the first attempt at its turn began.", label, nil),
		of: map[string]seatRecord{},
	}
}

func (b *bySeat) started(seat string, waited time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	r := b.of[seat]
	r.first++
	r.waited += waited
	b.of[seat] = r
}

func (b *bySeat) ended(seat string, how turn.Ending, took time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	r := b.of[seat]
	r.ended++
	r.took += took
	if how == turn.EndFailed || how == turn.EndBroke || how == turn.EndPanicked {
		r.failed++
		b.failures++
		r.last = b.failures
	}
	b.of[seat] = r
}

type namedRecord struct {
	seat string
	seatRecord
}

// shown returns the records that have series.
func (b *bySeat) shown() []namedRecord {
	b.mu.Lock()
	all := make([]namedRecord, 0, len(b.of))
	for seat, r := range b.of {
		all = append(all, namedRecord{seat, r})
	}
	b.mu.Unlock()
	slices.SortFunc(all, func(x, y namedRecord) int {
		return cmp.Or(cmp.Compare(y.last, x.last), cmp.Compare(y.took, x.took), cmp.Compare(x.seat, y.seat))
	})
	return all[:min(len(all), maxSeats)]
}

// Describe implements prometheus.Collector.
func (b *bySeat) Describe(to chan<- *prometheus.Desc) {
	to <- b.failed
	to <- b.took
	to <- b.waited
}

// Collect implements prometheus.Collector.
func (b *bySeat) Collect(to chan<- prometheus.Metric) {
	for _, r := range b.shown() {
		to <- prometheus.MustNewConstMetric(b.failed, prometheus.CounterValue, float64(r.failed), r.seat)
		to <- prometheus.MustNewConstSummary(b.took, r.ended, r.took.Seconds(), nil, r.seat)
		to <- prometheus.MustNewConstSummary(b.waited, r.first, r.waited.Seconds(), nil, r.seat)
	}
}
