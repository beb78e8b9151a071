package metrics

import (
	"cmp"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/seat-tenure/tenure/internal/turn"
)

var (
	seatRunning = prometheus.NewDesc("tenure_seat_turns_running",
		"Turns of the seat that run. A node reports 50 seats: those with the longest wait, then the busiest.", []string{"seat"}, nil)
	seatWaiting = prometheus.NewDesc("tenure_seat_conversations_waiting",
		"Conversations of the seat whose mail is due, and in which no turn runs. Absent for a seat with concurrency 1, which does not read ahead.", []string{"seat"}, nil)
	seatOldestWait = prometheus.NewDesc("tenure_seat_oldest_wait_seconds",
		"The longest wait among the seat's waiting conversations; 0 if none waits. Absent for a seat with concurrency 1.", []string{"seat"}, nil)
)

// ReadLoads makes scrapes ask for the load of each seat that is held. Neither function may wait for another machine.
func (s *Set) ReadLoads(held func() []string, load func(handle string) (l turn.Load, up bool)) {
	s.registry.MustRegister(loads{held, load})
}

type loads struct {
	held func() []string
	load func(string) (turn.Load, bool)
}

// Describe implements prometheus.Collector.
func (loads) Describe(to chan<- *prometheus.Desc) {
	to <- seatRunning
	to <- seatWaiting
	to <- seatOldestWait
}

// Collect implements prometheus.Collector.
func (c loads) Collect(to chan<- prometheus.Metric) {
	type seatLoad struct {
		turn.Load
		seat string
	}
	var all []seatLoad
	for _, handle := range c.held() {
		if l, up := c.load(handle); up {
			all = append(all, seatLoad{l, handle})
		}
	}
	slices.SortFunc(all, func(x, y seatLoad) int {
		return cmp.Or(cmp.Compare(y.Waited, x.Waited), cmp.Compare(y.Running, x.Running), cmp.Compare(y.Concurrency, x.Concurrency), cmp.Compare(x.seat, y.seat))
	})
	for _, s := range all[:min(len(all), maxSeats)] {
		to <- prometheus.MustNewConstMetric(seatRunning, prometheus.GaugeValue, float64(s.Running), s.seat)
		if s.Counted {
			to <- prometheus.MustNewConstMetric(seatWaiting, prometheus.GaugeValue, float64(s.Waiting), s.seat)
			to <- prometheus.MustNewConstMetric(seatOldestWait, prometheus.GaugeValue, s.Waited.Seconds(), s.seat)
		}
	}
}
