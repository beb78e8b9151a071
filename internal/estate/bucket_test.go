package estate_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

func TestBucketIsCreatedWithTheEstate(t *testing.T) {
	t.Parallel()
	brokers := natstest.R1(t)
	start(t, brokers.Store(0), "a", t.TempDir(), quiet)
	fleettest.Eventually(t, 30*time.Second, "the bucket exists without an upload", func() bool {
		return brokers.HasStream(t, "OBJ_CREWLET_FILES")
	})
}
