package bus_test

import (
	"context"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

func TestALateCommandLogsNoArguments(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const args = `{"conversation":"kim-lee"}`
		var log strings.Builder
		conn := inMemory(t)
		bus, err := bus.New(bus.Config{
			Over: conn.Peer(), Prefix: natstest.Prefix, Self: "n1:00000001", Moments: moments{time.Minute, true},
			Log: slog.New(slog.NewTextHandler(&log, nil)),
		})
		if err != nil {
			t.Fatal(err)
		}
		bus.Handle("echo", echo["echo"])
		ctx, stop := context.WithCancel(t.Context())
		stopped := make(chan error)
		go func() { stopped <- bus.Run(ctx) }()
		<-bus.Running()
		asker := runBus(t, func(string) broker.BusCarrier { return conn.Peer() }, "n0:00000001", nil)
		_, err = asker.Ask(t.Context(), "n1", "echo", request(args))
		wantCode(t, "a late command", err, errcode.TooLate)
		stop()
		<-stopped
		if got := log.String(); strings.Contains(got, "kim-lee") || !strings.Contains(got, "args="+events.RowKey(args)) {
			t.Errorf("logged %s", got)
		}
	})
}
