package estate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// FinalCopy is a Service whose copy was folded once, from a store that no longer changes and has no other nodes.
type FinalCopy struct {
	*Service
	err error // why ESTATE could not be folded
}

var errFolded = errors.New("folded")

// FoldFinal folds all of ESTATE onto a disk, if the company has an estate. If that fails, so does every read.
func FoldFinal(ctx context.Context, store broker.Store, shell *commands.Shell, c company.Company, log *slog.Logger, open func(context.Context) (Disk, error)) *FinalCopy {
	s := New(Deps{
		Store: store, Shell: shell, Log: log, OpenDisk: open,
		Company: func() company.Company { return c },
		Confirm: func(context.Context) error { return nil },
		Peers:   func() ([]records.CopyStatus, error) { return nil, nil },
	})
	s.Serve(noPeers{})
	f := &FinalCopy{Service: s}
	if !s.On() {
		return f
	}
	r := newReplica(s)
	s.replica.Store(r)
	if err := r.foldAll(ctx); err != nil {
		f.err = errcode.New(errcode.EstateNotServed, "the estate cannot be read from this history: %v", err)
	}
	return f
}

// foldAll is what check and follow do for an empty copy, without what they write to the log.
func (r *replica) foldAll(ctx context.Context) error {
	a, err := r.readAnchor(ctx)
	if err != nil {
		return err
	}
	if a.Generation == 0 {
		return errors.New("no data node had started it")
	}
	// Not verifyStream: FLEET is exported last, so its anchor may name a marker that came after the end of ESTATE.
	if info, err := r.stream().Info(ctx); err != nil || a.Open || createdAt(info) != a.CreatedAt {
		return cmp.Or(err, errWrongStream)
	}
	if err := r.open(ctx); err != nil {
		return err
	}
	f := follower{replica: r, anchor: a, at: checkpoint{Generation: a.Generation, CreatedAt: a.CreatedAt}}
	err = r.stream().Follow(ctx, 1, nil, func(batch []events.Message, caughtUp bool) error {
		rows, err := f.fold(batch)
		f.at.Complete = caughtUp
		if err = cmp.Or(err, r.commit(rows, f.at)); err == nil && caughtUp {
			return errFolded
		}
		return err
	})
	if !errors.Is(err, errFolded) {
		return err
	}
	r.update(func() { r.anchor, r.health.verified = a, true })
	return nil
}

// Close closes the disk.
func (f *FinalCopy) Close() error {
	if r := f.replica.Load(); r != nil && r.disk != nil {
		return r.disk.Close()
	}
	return nil
}

// Do is Service.Do.
func (f *FinalCopy) Do(ctx context.Context, q records.Request) (records.Result, error) {
	if f.err != nil {
		return records.Result{}, f.err
	}
	return f.Service.Do(ctx, q)
}

// GetFile refuses: a history has the records of files, and not their bytes.
func (f *FinalCopy) GetFile(ctx context.Context, path string, version int) (records.Result, []byte, error) {
	res, err := f.Do(ctx, records.Request{Method: records.Get, Kind: events.EstateFile, ID: path, Version: version})
	return res, nil, cmp.Or[error](err, errcode.New(errcode.ObjectMissing, "an export does not have the bytes of files; a backup does"))
}

// Overview lists the data nodes that the history names. It does not know their copies, the vectors, or the size on the broker.
func (f *FinalCopy) Overview(ctx context.Context) (records.Overview, error) {
	o, err := f.Service.Overview(ctx)
	o.Nodes = slices.DeleteFunc(slices.Clone(o.Nodes), func(n records.CopyStatus) bool { return n.Node == f.node }) // o.Records points into them
	o.Bytes, o.Unembedded = nil, nil
	return o, err
}

// noPeers is a Bus on which nobody answers.
type noPeers struct{}

func (noPeers) Answer(string, bus.Handler) {}
func (noPeers) Running() <-chan struct{}   { return nil }

func (noPeers) Inquire(_ context.Context, node, _ string, _, _ any) error {
	return fmt.Errorf("%w: %s", bus.ErrNoListener, node)
}
