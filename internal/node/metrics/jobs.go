package metrics

import (
	"cmp"
	"iter"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/seat-tenure/tenure/events"
)

// pollFailed labels a poll that returned no state.
const pollFailed = "unknown"

// jobs counts the open jobs of the node's seats at each scrape.
type jobs struct {
	open   *prometheus.Desc
	polls  *prometheus.CounterVec
	source atomic.Pointer[iter.Seq2[events.JobKind, events.JobState]]
}

func newJobs(r prometheus.Registerer) *jobs {
	j := &jobs{
		open: prometheus.NewDesc("tenure_jobs", "Open jobs of the seats that this node holds. Those of the kinds timer and questions wait for no person.", []string{"kind", "state"}, nil),
		polls: counters(r, "tenure_sandbox_polls_total", "Polls by the duty sandbox-waiter, by the state that the provider returned.",
			"state", "running", "exited", "missing", pollFailed),
	}
	r.MustRegister(j)
	return j
}

// ReadJobs names the source of the node's jobs. It does nothing for a nil Set.
func (s *Set) ReadJobs(source iter.Seq2[events.JobKind, events.JobState]) {
	if s != nil {
		s.jobs.source.Store(&source)
	}
}

// SandboxPolled counts a poll; state is "" if it failed. It does nothing for a nil Set.
func (s *Set) SandboxPolled(state string) {
	if s != nil {
		s.jobs.polls.WithLabelValues(cmp.Or(state, pollFailed)).Inc()
	}
}

// Describe implements prometheus.Collector.
func (j *jobs) Describe(out chan<- *prometheus.Desc) { out <- j.open }

// Collect implements prometheus.Collector.
func (j *jobs) Collect(out chan<- prometheus.Metric) {
	type labels struct {
		kind  events.JobKind
		state events.JobState
	}
	counts := map[labels]float64{}
	if source := j.source.Load(); source != nil {
		for kind, state := range *source {
			counts[labels{kind, state}]++
		}
	}
	kinds := []events.JobKind{events.JobSandbox, events.JobQuestion, events.JobApproval, events.JobConversation, events.JobTimer, events.JobQuestions}
	for _, kind := range kinds {
		for _, state := range []events.JobState{events.JobRunning, events.JobWaiting, events.JobReady, events.JobResuming, events.JobStuck} {
			out <- prometheus.MustNewConstMetric(j.open, prometheus.GaugeValue, counts[labels{kind, state}], string(kind), string(state))
		}
	}
}
