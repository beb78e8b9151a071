package broker_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker"
)

func TestPacingStartsAnewOnlyAfterARest(t *testing.T) {
	pauses := broker.Pacing{Least: time.Second, Most: 4 * time.Second}
	for _, c := range []struct{ at, want int64 }{{0, 1}, {1, 2}, {3, 4}, {8, 4}, {20, 1}} {
		if got := pauses.Next(time.Unix(c.at, 0)); got != time.Duration(c.want)*time.Second {
			t.Errorf("at %d s: %v, want %d s", c.at, got, c.want)
		}
	}
}
