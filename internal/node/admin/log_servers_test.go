package admin_test

import (
	"context"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/node/admin"
)

// A server that is still copying the estate's files does not count as a replica.
func TestReplicasIncludeTheFiles(t *testing.T) {
	const unknown = -1
	for bucketErr, want := range map[error]int{nil: 2, events.ErrNotFound: 3, events.ErrUnavailable: unknown} {
		servers := admin.LogServers{Wanted: 3, Level: func() int { return level.Two }}
		servers.Current = func(_ context.Context, st events.Stream) ([]string, error) {
			if st == streams.Files {
				return []string{"a", "b"}, bucketErr
			}
			return []string{"a", "b", "c"}, nil
		}
		got := unknown
		if current := servers.Replicas(t.Context()).Current; current != nil {
			got = *current
		}
		if got != want {
			t.Errorf("with %v for the bucket: got %d replicas, want %d", bucketErr, got, want)
		}
	}
}
