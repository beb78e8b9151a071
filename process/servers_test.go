package process_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/part"
	"github.com/seat-tenure/tenure/process"
)

// stuckPart never comes up. It reports how long it was given.
type stuckPart chan time.Duration

func (stuckPart) Name() string                                  { return "stuck" }
func (stuckPart) Warm(context.Context, string) error            { return nil }
func (stuckPart) Down(context.Context, string, part.Mode) error { return nil }

func (p stuckPart) Up(ctx context.Context, _ part.Held) error {
	began := time.Now()
	<-ctx.Done()
	p <- time.Since(began)
	return ctx.Err()
}

// TestStartTimeoutExtendsTheSeatsStart: else the host's own limit would cut a slow server off after a minute.
func TestStartTimeoutExtendsTheSeatsStart(t *testing.T) {
	t.Parallel()
	const doc = `company: {name: Acme}
servers: {kb: {command: [kb], start_timeout: 3m}}
roles: [{handle: clerk, servers: [kb], runner: {exec: [cat]}}]
`
	synctest.Test(t, func(t *testing.T) {
		stuck := make(stuckPart, 9)
		boot(t, newFleet(t), "a", []byte(doc), func(g *process.Given) { g.Parts = []part.Part{stuck} })
		if got := <-stuck; got != 4*time.Minute {
			t.Errorf("the seat had %v to start, want 4m", got)
		}
	})
}
