package alert_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/channel/notify/alert"
)

// Each tick is another node's. One of them dies before or after its write, or is overtaken by its successor.
func TestDutyMovesAtEveryStep(t *testing.T) {
	const ticks = 20
	for at := range ticks {
		for _, fault := range []string{"before the write", "after the write", "overtaken"} {
			synctest.Test(t, func(t *testing.T) {
				store, err := broker.NewMemory(broker.Config{Prefix: "t", LeaseTTL: time.Minute, Replicas: 1})
				if err != nil {
					t.Fatal(err)
				}
				defer store.Close()
				if err := broker.CreateStreams(t.Context(), store, level.Max); err != nil {
					t.Fatal(err)
				}
				var got []string
				calls, found := map[string]int{}, only(alert.NodeLost, "n1")
				holder := func() *alert.Duty {
					return &alert.Duty{
						Observe: func(context.Context) (alert.Findings, error) { return found, nil },
						People:  func() []string { return []string{"ada", "bob"} },
						State:   fleetstate.Cell[alert.State]{Broker: store, Name: "alerts"}, Log: slog.New(slog.DiscardHandler),
						Send: func(_ context.Context, person string, d alert.Digest) bool {
							if calls[person+d.ID]++; calls[person+d.ID] == 3 { // the channel is slow
								got = append(got, person+" "+d.Subject)
							}
							return calls[person+d.ID] >= 3
						},
					}
				}
				for tick := range ticks + 5 {
					if tick == 8 {
						found = only(alert.NodeLost)
					}
					d := holder()
					if tick == at {
						d.State.Gate = func(ctx context.Context, write func() error) error {
							switch fault {
							case "after the write":
								write()
							case "overtaken":
								time.Sleep(time.Second)
								holder().Tick(ctx)
								return write()
							}
							return errors.New("killed")
						}
					}
					d.Tick(t.Context())
					time.Sleep(alert.Interval)
				}
				const want = "[ada Alert: lost node bob Alert: lost node ada Resolved: lost node bob Resolved: lost node]"
				if s, _, _ := holder().State.Load(t.Context()); fmt.Sprint(got) != want || len(calls) != 4 || len(s.Outbox)+len(s.Conditions) > 0 {
					t.Errorf("%s at tick %d: sent %v under %d ids, and left %+v", fault, at, got, len(calls), s)
				}
			})
		}
	}
}
