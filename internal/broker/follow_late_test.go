package broker_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/broker"
)

// TestLateMessageIsNotTheEnd proves that a message which was long on its way does not
// count as the log's end, though nothing was behind it when it was sent.
func TestLateMessageIsNotTheEnd(t *testing.T) {
	for name, c := range map[string]struct {
		late time.Duration
		want bool
	}{
		"at once":                        {0, true},
		"on a busy machine":              {time.Second, true},
		"long after others":              {7 * time.Second, false},
		"longer than heads are kept for": {time.Minute, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				if got := broker.InTime(c.late); got != c.want {
					t.Errorf("got %v, want %v", got, c.want)
				}
			})
		})
	}
}
