package metrics_test

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/node/metrics"
	"github.com/seat-tenure/tenure/internal/turn"
)

// The host and the turns of a node tell the Set what they do, and Prometheus reads it.
func Example() {
	m := metrics.New("v1.4.0")
	m.Turns().Started("writer", 1, time.Second)
	m.Turns().Ended("writer", turn.EndFailed, 1, time.Minute)

	page := httptest.NewRecorder()
	m.Handler().ServeHTTP(page, httptest.NewRequest("GET", "/metrics", nil))
	for line := range strings.Lines(page.Body.String()) {
		if strings.HasPrefix(line, "tenure_seat_turns_failed_total") {
			fmt.Print(line)
		}
	}
	// Output: tenure_seat_turns_failed_total{seat="writer"} 1
}
