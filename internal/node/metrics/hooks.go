package metrics

import (
	"strconv"

	"github.com/prometheus/client_golang/prometheus"
)

func newHookRequests(r prometheus.Registerer) *prometheus.CounterVec {
	requests := prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "tenure_hook_requests_total",
		Help: "Requests to the hooks listener, by hook and HTTP status. The hook is slack:HANDLE for a seat's Slack app, chat:HANDLE for its web chat, and (unknown) for an unknown path.",
	}, []string{"hook", "status"})
	r.MustRegister(requests)
	requests.WithLabelValues("(unknown)", "404")
	return requests
}

// HookRequest counts a request to the hooks listener. A nil Set counts nothing.
func (s *Set) HookRequest(hook string, status int) {
	if s != nil {
		s.hooks.WithLabelValues(hook, strconv.Itoa(status)).Inc()
	}
}
