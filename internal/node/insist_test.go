package node_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/node"
)

// TestInsist: a step of the start that the broker does not answer is done again, for
// a bounded time; what it refuses is an answer.
func TestInsist(t *testing.T) {
	silent := fmt.Errorf("read: %w", events.ErrUnavailable)
	lost := fmt.Errorf("append: %w", events.ErrUnknown)
	refused := errors.New("refused")
	for name, c := range map[string]struct {
		answers []error // the last one goes on
		tries   int     // 0: as many as there is time for
		want    error
		takes   time.Duration
	}{
		"answered":            {answers: []error{nil}, tries: 1},
		"silent, then well":   {answers: []error{silent, lost, nil}, tries: 3, takes: 2 * node.InsistEach},
		"refused":             {answers: []error{refused}, tries: 1, want: refused},
		"silent, then refuse": {answers: []error{silent, refused}, tries: 2, want: refused, takes: node.InsistEach},
		"silent for good":     {answers: []error{silent}, want: events.ErrUnavailable, takes: node.InsistFor},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				tries, began := 0, time.Now()
				err := node.Insist(t.Context(), func(context.Context) error {
					tries++
					return c.answers[min(tries, len(c.answers))-1]
				})
				if !errors.Is(err, c.want) || (c.tries != 0 && tries != c.tries) {
					t.Errorf("%v after %d tries, want %v after %d", err, tries, c.want, c.tries)
				}
				if took := time.Since(began); took != c.takes {
					t.Errorf("took %v, want %v", took, c.takes)
				}
				if c.takes == node.InsistFor && !strings.Contains(err.Error(), "see whether the broker is well") {
					t.Errorf("nobody is told what to do: %v", err)
				}
			})
		})
	}
}

// TestInsistEnds: a start that is called off ends, whatever the broker does.
func TestInsistEnds(t *testing.T) {
	ctx, stop := context.WithCancelCause(t.Context())
	enough := errors.New("enough")
	err := node.Insist(ctx, func(context.Context) error {
		stop(enough)
		return events.ErrUnavailable
	})
	if !errors.Is(err, enough) {
		t.Errorf("ended with %v, want %v", err, enough)
	}
}
