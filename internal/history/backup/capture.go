// Package backup copies all streams of a running fleet as they were at one instant, and restores such a copy.
//
// A backup is a gzipped export (see package audit) with a few more facts in its header and the estate's files
// at its end. Restoring it is like a power cut at that instant, except that epochs never repeat. See
// docs/design/history.md.
//
// Start reading at create.go, then restore.go. schedule.go takes backups regularly, and sequel.go adds to a restore
// what the archive knows.
package backup

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	maxRounds = 10
	// restFor separates two pauses, so that the writes of one mail do not meet several.
	restFor = time.Second
	// patience outlasts a few elections.
	patience   = time.Minute
	retryEvery = 250 * time.Millisecond
)

// capture finds an instant at which the copies of all streams agree.
type capture struct {
	marker broker.Marker
	pause  func(context.Context) (resume func())
	mail   *streamCopy
	others []*streamCopy
}

// run follows the streams until each copy has its cut.
func (c *capture) run(ctx context.Context) error {
	ctx, stop := context.WithCancelCause(ctx)
	var following sync.WaitGroup
	defer following.Wait()
	defer stop(nil)
	for _, s := range c.all() {
		following.Go(func() { stop(s.follow(ctx)) })
	}
	err := c.findInstant(ctx)
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

func (c *capture) all() []*streamCopy { return append([]*streamCopy{c.mail}, c.others...) }

func (c *capture) findInstant(ctx context.Context) error {
	if err := c.cut(ctx); err != nil { // the bulk of the copying
		return err
	}
	if err := each(ctx, c.others, findSurvivors); err != nil {
		return err
	}
	for round := range maxRounds {
		if round > 1 && !retry.Sleep(ctx, restFor) {
			return context.Cause(ctx)
		}
		if quiet, err := c.round(ctx, round > 0); quiet || err != nil {
			return err
		}
	}

	return errcode.New(errcode.BackupBusy, "the fleet kept writing through %d tries to capture one instant; try again when no seats move", maxRounds)
}

// cut marks every stream, MAIL last, and copies up to those markers.
func (c *capture) cut(ctx context.Context) error {
	mark := func(ctx context.Context, s *streamCopy) (err error) {
		s.cut, err = c.mark(ctx, s)
		return err
	}
	if err := each(ctx, c.others, mark); err != nil {
		return err
	}
	if err := mark(ctx, c.mail); err != nil {
		return err
	}
	for _, s := range c.all() {
		if err := s.await(ctx, s.cut.MarkerSeq); err != nil {
			return err
		}
	}
	return nil
}

// round makes a cut, and reports whether nothing but MAIL changed until all of it was copied. Then no stream is
// behind MAIL's marker, and no later write caused anything to be purged or overwritten before it was copied.
func (c *capture) round(ctx context.Context, paused bool) (quiet bool, err error) {
	for _, s := range c.others {
		s.watch()
	}
	resume := func() {}
	if paused && c.pause != nil {
		resume = c.pause(ctx)
	}
	if err = c.cut(ctx); err == nil {
		err = each(ctx, c.others, func(ctx context.Context, s *streamCopy) (err error) {
			s.proof, err = c.mark(ctx, s)
			return err
		})
	}
	resume()
	quiet = err == nil
	for _, s := range c.others {
		if quiet {
			err = s.await(ctx, s.proof.MarkerSeq)
			quiet = err == nil && s.quiet()
		}
	}
	return quiet, err
}

func (c *capture) mark(ctx context.Context, s *streamCopy) (events.StreamIdentity, error) {
	id, err := patiently(ctx, func() (events.StreamIdentity, error) { return c.marker.MarkStream(ctx, s.name) })
	if err != nil {
		return id, fmt.Errorf("mark stream %s: %w", s.name, err)
	}
	return id, nil
}

// each calls fn for all copies concurrently.
func each(ctx context.Context, copies []*streamCopy, fn func(context.Context, *streamCopy) error) error {
	g, ctx := errgroup.WithContext(ctx)
	for _, s := range copies {
		g.Go(func() error { return fn(ctx, s) })
	}
	return g.Wait()
}

// patiently repeats fn while the broker does not answer.
func patiently[T any](ctx context.Context, fn func() (T, error)) (T, error) {
	for began := time.Now(); ; {
		v, err := fn()
		unanswered := errors.Is(err, events.ErrUnavailable) || errors.Is(err, events.ErrUnknown) || errors.Is(err, events.ErrBusy)
		if !unanswered || time.Since(began) > patience || !retry.Sleep(ctx, retryEvery) {
			return v, err
		}
	}
}
