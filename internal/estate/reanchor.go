package estate

import (
	"context"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/projections"
)

// reanchoring asks a node to make its rows the next generation.
type reanchoring struct {
	records.Act
	Generation uint64 `json:"generation"`
	Anchor     uint64 `json:"anchor"` // position of the anchor to replace, so that a late request does nothing
}

type reanchored struct {
	Position uint64 `json:"position"`
}

// Reanchor begins a new generation from the copy of a node, or from the stream as it is if from is "". It returns the
// position in FLEET, and what it does in words. It can be repeated after any failure.
func (s *Service) Reanchor(ctx context.Context, act records.Act, from string) (position uint64, does string, err error) {
	if err := s.requireOn(ctx); err != nil {
		return 0, "", err
	}
	a, err := s.readAnchor(ctx)
	if err != nil {
		return 0, "", err
	}
	copies := s.survey(ctx, slices.Collect(s.servers()))
	source, err := checkReanchor(copies, s.peers(), from)
	if err != nil {
		return 0, "", err
	}
	for _, c := range copies {
		a.Generation = max(a.Generation, c.Generation)
	}
	does = fmt.Sprintf("replace ESTATE and every copy with the %s of node %s, as of position %d", display.Count(int(source.Records), "record"), from, source.Position)
	if from == "" {
		info, err := s.stream().Info(ctx)
		if err != nil {
			return 0, "", err
		}
		does = fmt.Sprintf("discard every copy, and rebuild it from the %s that ESTATE has", display.Count(info.Messages, "event"))
	}
	if act.DryRun {
		return a.position, does, nil
	}
	done := reanchored{}
	if from == "" {
		a, err = s.acceptLog(commands.Acting(ctx, act.Actor, act.Reason), a)
		done.Position = a.position
	} else {
		done, err = s.reanchor.Call(ctx, from, reanchoring{act, a.Generation + 1, a.position})
	}
	if err == nil {
		s.awaitAdoption(ctx)
	}
	return done.Position, does, busyIfConflict(err)
}

// checkReanchor returns the copy of node from, unless the reanchor must be refused. A node that is silent is taken
// to serve if its presence says so.
func checkReanchor(copies, presences []records.CopyStatus, from string) (source records.CopyStatus, err error) {
	for _, c := range copies {
		silent := c.State == string(projections.CopyUnknown)
		if serves(c.State) || silent && slices.ContainsFunc(presences, func(p records.CopyStatus) bool { return p.Node == c.Node && serves(p.State) }) {
			return source, errcode.New(errcode.StillServed, "node %s still serves the estate; reanchor is for when no copy does", c.Node)
		}
		if c.Node == from && !silent {
			source = c
		}
	}
	switch {
	case from != source.Node:
		err = errcode.New(errcode.UnknownNode, "%q is not a running data node; tenure estate status lists them", from)
	case from != "" && !source.Complete:
		err = noCompleteCopy(from)
	}
	return source, err
}

func noCompleteCopy(node string) error {
	return errcode.New(errcode.EstateNotServed, "node %s has no complete copy; choose the node with the highest position in tenure estate status", node)
}

// awaitAdoption lets the operator's next call find the new generation. Being asked makes a copy check at once.
func (s *Service) awaitAdoption(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	waits := func(c records.CopyStatus) bool { return c.Reason == reasonWrongStream }
	for slices.ContainsFunc(s.survey(ctx, slices.Collect(s.servers())), waits) && retry.Sleep(ctx, 2*retryDelay) {
		continue
	}
}

// nextAnchor describes a generation that begins at ESTATE's head.
func (s *Service) nextAnchor(ctx context.Context, generation, replaces uint64) (anchor, error) {
	if err := broker.CreateStreams(ctx, s.Store, level.Two); err != nil {
		return anchor{}, err
	}
	info, err := s.stream().Info(ctx)
	return anchor{events.EstateAnchored{Generation: generation, CreatedAt: createdAt(info), Head: info.Last}, replaces}, err
}

// acceptLog makes the stream, as it is, the generation after old.
func (s *Service) acceptLog(ctx context.Context, old anchor) (anchor, error) {
	a, err := s.nextAnchor(ctx, old.Generation+1, old.position)
	if err == nil {
		err = s.mark(ctx, a)
	}
	if err != nil {
		return a, err
	}
	return s.publish(ctx, a)
}

// handleReanchor hands the work to the copy's loop. There no rows change under it, and it outlives an asker that
// stops waiting for a large estate.
func (s *Service) handleReanchor(ctx context.Context, q reanchoring) (reanchored, error) {
	r := s.replica.Load()
	if r == nil {
		return reanchored{}, noCompleteCopy(s.node)
	}
	var closed anchor
	done := make(chan error, 1)
	select {
	case r.reanchors <- func(ctx context.Context) {
		var err error
		closed, err = r.appendSnapshot(commands.Acting(ctx, q.Actor, q.Reason), q)
		done <- err
	}:
	case <-ctx.Done():
		return reanchored{}, fmt.Errorf("%w: another reanchor may be running", events.ErrBusy)
	}
	select {
	case err := <-done:
		return reanchored{closed.position}, err
	case <-ctx.Done():
		return reanchored{}, fmt.Errorf("%w: the reanchor is still running", events.ErrUnknown)
	}
}

// appendSnapshot replaces ESTATE with the copy's rows. No copy is discarded while the generation is open.
func (r *replica) appendSnapshot(ctx context.Context, q reanchoring) (anchor, error) {
	if cp, _ := r.position(); !cp.Complete || scan(ctx, r.disk, func([]row) error { return nil }) != nil {
		return anchor{}, noCompleteCopy(r.node)
	}
	a, err := r.nextAnchor(ctx, q.Generation, q.Anchor)
	if err != nil {
		return a, err
	}
	a.From, a.Open = r.node, true
	if a.position, err = r.Shell.RecordEstate(ctx, a.EstateAnchored, a.position); err != nil {
		return a, busyIfConflict(err)
	}
	if a, err = r.fillGeneration(ctx, a); err != nil {
		return a, fmt.Errorf("%w: the reanchor stopped halfway, so run it again: %w", events.ErrUnknown, err)
	}
	return a, nil
}

func (r *replica) fillGeneration(ctx context.Context, a anchor) (anchor, error) {
	if err := r.mark(ctx, a); err != nil {
		return a, err
	}
	if err := r.stream().Purge(ctx, r.Store.Subjects().Estate(), a.Head+1); err != nil {
		return a, err
	}
	err := scan(ctx, r.disk, func(rows []row) error {
		batch := make([]events.Event, len(rows))
		for i, w := range rows {
			w.Record.Generation = a.Generation
			batch[i] = w.Record
		}
		a.Count += len(rows)
		return r.Shell.AppendEstate(ctx, events.StreamEstate, batch...)
	})
	if err != nil {
		return a, err
	}
	a.Open = false
	return r.publish(ctx, a)
}
