package commands

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/lib/coalesce"
)

// Log is what the shell needs of the event log. Append and AppendBatch settle
// an unknown outcome by writing, within the context and limits of their own.
type Log interface {
	Append(ctx context.Context, st events.Stream, w events.Write) (events.Receipt, error)
	AppendBatch(ctx context.Context, st events.Stream, ws []events.Write) (events.Receipt, error)
	// AppendEach appends in atomic batches and drops refused members: the
	// answers are in the order of the writes.
	AppendEach(ctx context.Context, st events.Stream, ws []events.Write) []events.Result
	// Last asks the stream's leader for the newest message under subject,
	// which may be a wildcard. events.ErrNotFound: there is none.
	Last(ctx context.Context, st events.Stream, subject string) (events.Message, error)
	// Hints reads the newest messages of many subjects at once, from a replica.
	// A zero message means that there is none; subjects in doubt are left out.
	Hints(ctx context.Context, st events.Stream, subjects []string) map[string]events.Message
	// Inherit says that this process takes a seat over, which it claimed at that position. From then on, "there is none"
	// from the ledger covers all that earlier holders recorded before the claim, whichever leader answers.
	Inherit(claimed uint64)
	// EpochFloor returns the lowest epoch that a claim may take. A restore raises it.
	EpochFloor() uint64
}

// maxTries bounds how often one command is decided anew because the log moved
// on between its read and its append.
const maxTries = 5

// Shell writes events on behalf of one process. The zero value is not usable.
type Shell struct {
	log      Log
	subjects events.Subjects
	self     events.Incarnation
	known    *knownLevel
	floor    uint64 // of epochs

	parks *atomic.Uint64 // see Parks

	establishing *coalesce.Batcher[events.Write, error]

	releasing chan struct{} // has a value for each release that is written alone
	releases  *coalesce.Batcher[events.Write, events.Result]

	screen *func(context.Context, *events.Mail) error // see ScreenMail; a pointer, so that a Shell stays comparable

	requesterKey *func(context.Context) ([]byte, error) // see ProveRequesters
}

// New returns a shell that writes as self.
func New(log Log, subjects events.Subjects, self events.Incarnation) *Shell {
	s := &Shell{subjects: subjects, self: self, known: &knownLevel{level: level.Floor}}
	s.parks = new(atomic.Uint64)
	s.floor = log.EpochFloor()
	s.log = leveledLog{dryLog{log}, s}
	s.establishing = coalesce.NewBatcher(s.reportEach)
	s.releasing = make(chan struct{}, maxSingleReleases)
	s.releases = coalesce.NewBatcher(func(ctx context.Context, ws []events.Write) []events.Result {
		return s.log.AppendEach(context.WithoutCancel(ctx), events.StreamFleet, ws) // others share the batch, which bounds itself
	})
	return s
}

// Self returns the incarnation that the shell writes as.
func (s *Shell) Self() events.Incarnation { return s.self }

// meta is an envelope for one attempt chain: a fresh event and command id.
func (s *Shell) meta() events.Meta {
	id := uuid.NewString()
	return events.Meta{ID: id, Command: id, Source: s.self, Time: time.Now()}
}

// of rests an envelope on a tenure.
func (s *Shell) of(t Tenure) events.Meta {
	m := s.meta()
	m.Epoch = t.Epoch
	return m
}

// outside is of, for streams other than FLEET, where the tenure's position is
// needed to tell which tenure an epoch belongs to.
func (s *Shell) outside(t Tenure) events.Meta {
	m := s.of(t)
	m.FleetSeq = t.Claimed
	return m
}

func (s *Shell) write(m events.Meta, e events.Event, check *events.Check) (events.Write, error) {
	w, err := events.Encode(s.subjects, m, e)
	w.Check = check
	return w, err
}

// newest reads the newest event under subject; ok is false when there is none. In CURSOR and
// MEMORIES it fails with *events.ReplacedError when only foreign messages are there.
func (s *Shell) newest(ctx context.Context, st events.Stream, subject string) (r events.Recorded, ok bool, err error) {
	msg, err := s.log.Last(ctx, st, subject)
	if replaced := (*events.ReplacedError)(nil); (st == events.StreamCursor || st == events.StreamMemories) && errors.As(err, &replaced) {
		return r, false, err // there may have been one, which cannot be read any more
	}
	if errors.Is(err, events.ErrNotFound) {
		return r, false, nil
	}
	if err != nil {
		return r, false, err
	}
	r, err = events.Decode(s.subjects, msg)
	return r, err == nil, err
}

// tries runs attempt until it does anything but run into a conflict.
func tries(what fmt.Stringer, attempt func() error) error {
	err := events.RetryOnConflict(maxTries, attempt)
	if errors.Is(err, events.ErrConflict) {
		return fmt.Errorf("%s: others wrote first %d times: %w", what, maxTries, err)
	}
	return err
}
