// Package replay serves a node's API and console over an exported history. It needs no fleet, and
// nothing can be changed.
//
// The export stands in for the broker, so the views and readers of a live node answer from it.
package replay

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/node/console"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// Replay is an export that was opened.
type Replay struct {
	history *history
	views   *badgerstore.Store
	company *company.Company // nil: none was applied
	ttl     time.Duration

	store  store
	shell  *commands.Shell // only reads
	usage  *meter.FinalUsage
	estate *estate.FinalCopy

	conversations *conversation.Index

	remembering sync.Mutex                 // guards memories, whose answers fill caches
	memories    map[string]*knowledge.Seat // by handle, folded at the first question

	stop   context.CancelFunc
	copies *errgroup.Group
}

// Open reads an export: its lines once from lines, and later single ones from in, which is the same
// file. dir is an empty folder for the views, which the caller removes after Close.
func Open(ctx context.Context, in io.ReaderAt, lines io.Reader, dir string) (*Replay, error) {
	h, err := read(in, lines)
	if err != nil {
		return nil, err
	}
	r := &Replay{history: h, memories: map[string]*knowledge.Seat{}}
	if err := r.readEnd(ctx); err != nil {
		return nil, err
	}
	var followed []events.Stream
	for _, st := range streams.Projected() {
		if h.streams[st] != nil {
			followed = append(followed, st)
		}
	}
	if r.views, err = badgerstore.Open(ctx, filepath.Join(dir, "views"), badgerstore.Options{Fleet: h.subjects.Prefix(), Streams: followed}); err != nil {
		return nil, err
	}
	copying, stop := context.WithCancel(context.WithoutCancel(ctx))
	r.stop = stop
	r.copies, copying = errgroup.WithContext(copying)
	broken := make(chan error, len(followed))
	for _, st := range followed {
		r.copies.Go(func() error { return r.views.Project(copying, &source{h, st, broken}, st) })
	}
	if err := r.fold(ctx, dir); err != nil {
		return nil, errors.Join(err, r.Close())
	}
	r.copies.Go(func() error { return r.conversations.Run(copying) })
	select {
	case <-r.views.Ready():
		return r, nil
	case err = <-broken:
	case <-ctx.Done():
		err = context.Cause(ctx)
	}
	return nil, errors.Join(err, r.Close())
}

// readEnd reads the company and the fleet's lease TTL as they were at the end.
func (r *Replay) readEnd(ctx context.Context) (err error) {
	if r.ttl, err = r.history.claimedTTL(ctx, r.history.claim); err != nil {
		return err
	}
	if at := r.history.company; at > 0 {
		e, err := r.history.event(ctx, events.StreamFleet, at)
		if err != nil {
			return fmt.Errorf("event %d: %w", at, err)
		}
		if c, err := roster.Read(e.Event.(events.CompanyApplied)); err == nil { // else it is of another build
			r.company = &c
		}
	}
	return nil
}

// Close ends the views.
func (r *Replay) Close() error {
	r.stop()
	err := errors.Join(r.copies.Wait(), r.views.Close())
	if r.estate != nil {
		err = errors.Join(err, r.estate.Close())
	}
	return err
}

// Ended is when the newest event was stored.
func (r *Replay) Ended() time.Time { return r.history.ended }

// self is who answers.
const self = events.Incarnation("replay:00000000")

// Serve answers on l until ctx ends, for those who show the token.
func (r *Replay) Serve(ctx context.Context, l net.Listener, token string, log *slog.Logger) error {
	tokens, err := graph.ParseTokens("replay", "auditor:"+token+" read")
	if err != nil {
		return errors.Join(err, l.Close())
	}
	a := answers{r}
	deps := graph.Deps{
		Node: self.NodeID(), Self: self, LeaseTTL: r.ttl, Subjects: r.history.subjects,
		Views: a, Leases: a, Company: a, Inboxes: a, Completions: a, Memories: a, Events: r.history,
		Mail: none{}, Host: none{}, Readiness: none{}, Operator: none{}, Mailboxes: none{}, Transcripts: none{},
		Feed: graph.NewFeed(r.history.subjects), Tokens: func() *graph.Tokens { return tokens }, Log: log,
		ReadOnly: "this is a replay of an exported history, in which nothing can be changed",
		Level:    r.history.level,
		Ended:    r.history.ended,
	}
	r.addReaders(&deps)
	mux := http.NewServeMux()
	mux.Handle("/", graph.New(deps))
	mux.Handle("GET /{$}", console.Handler())
	mux.Handle("GET /assets/", console.Handler())
	return graph.Serve(ctx, l, mux, log)
}

// source feeds one stream to the views.
type source struct {
	*history
	name   events.Stream
	broken chan<- error // gets why the views cannot go on; has room for one of each source
}

// Check implements badgerstore.Source.
func (s *source) Check(context.Context, badgerstore.Checkpoint) (createdAt string, err error) {
	return s.streams[s.name].header.CreatedAt, nil
}

// Follow implements badgerstore.Source.
func (s *source) Follow(ctx context.Context, from uint64, fn func(badgerstore.Batch) error) error {
	var filters []string
	if s.name == events.StreamFleet { // what a node's views read, and the renewals, which say when the history ended
		filters = append(s.subjects.FleetEdges(), s.subjects.Renewals())
	}
	err := s.stream(s.name).Follow(ctx, from, filters, func(batch []events.Message, caughtUp bool) error {
		batch = slices.DeleteFunc(batch, events.Message.Foreign)
		decoded := make([]events.Recorded, len(batch))
		for i, m := range batch {
			var err error
			if decoded[i], err = events.Decode(s.subjects, m); err != nil {
				return err
			}
		}
		return fn(badgerstore.Batch{Events: decoded, CaughtUp: caughtUp})
	})
	if ctx.Err() == nil { // the store would try again for ever, and the file stays as it is
		select {
		case s.broken <- err:
		default: // said already
		}
	}
	return err
}
