package estate_test

import (
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/seat-tenure/tenure/broker/natstest"
	"github.com/seat-tenure/tenure/process/fleettest"
)

func TestBucketIsCreatedWithTheEstate(t *testing.T) {
	t.Parallel()
	brokers := natstest.R1(t)
	start(t, brokers.Store(0), "a", t.TempDir(), quiet)
	nc, err := nats.Connect(brokers.Server(0).NodeURL())
	check(t, err)
	defer nc.Close()
	js, err := jetstream.New(nc)
	check(t, err)
	fleettest.Eventually(t, 30*time.Second, "the bucket exists without an upload", func() bool {
		_, err := js.ObjectStore(t.Context(), "CREWLET_FILES")
		return err == nil
	})
}
