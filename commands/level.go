package commands

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// knownLevel is the highest feature level that a shell has seen, and at least the floor. Levels only rise, so it is a lower bound.
type knownLevel struct {
	mu    sync.Mutex
	level int
}

// Level returns the fleet's feature level as the shell last saw it. It does no I/O, so the fleet may be higher.
func (s *Shell) Level() int {
	s.known.mu.Lock()
	defer s.known.mu.Unlock()
	return s.known.level
}

// Observe tells the shell of a stored revision, from which it learns the feature level.
func (s *Shell) Observe(stored events.CompanyApplied) {
	k := s.known
	k.mu.Lock()
	defer k.mu.Unlock()
	k.level = max(k.level, stored.Level)
}

// Require refuses what with NEEDS_UPGRADE unless the fleet has reached that feature level. It asks the log's
// leader before it refuses.
func (s *Shell) Require(ctx context.Context, needs int, what string) error {
	if s.Level() < needs {
		if _, _, err := s.Company(ctx); err != nil {
			return fmt.Errorf("read the feature level: %w", err)
		}
	}
	return level.Check(what, needs, s.Level())
}

// checkDocument refuses a revision whose document needs a higher level than the revision has.
func checkDocument(c events.CompanyApplied) error {
	if c.Level == level.Max {
		return nil
	}
	doc, err := company.Unpack(c.Document)
	if err != nil {
		return nil // no level makes it readable, and the shell does not validate documents
	}
	return company.CheckLevel(doc, level.Reported(c.Level))
}

// leveledLog is a log that refuses writes above the fleet's feature level.
type leveledLog struct {
	Log
	shell *Shell
}

func (l leveledLog) check(ctx context.Context, st events.Stream, ws ...events.Write) error {
	seen := l.shell.Level()
	if seen == level.Max {
		return nil
	}
	kind := level.Event
	if st == events.StreamMail {
		kind = level.Mail
	}
	for _, w := range ws {
		name := w.Header.Get(events.HeaderType)
		if needs := max(level.Of(kind, name), streams.Of(st).Level); needs > seen {
			if err := l.shell.Require(ctx, needs, fmt.Sprintf("the %s type %s", kind, name)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (l leveledLog) Append(ctx context.Context, st events.Stream, w events.Write) (events.Receipt, error) {
	if err := l.check(ctx, st, w); err != nil {
		return events.Receipt{}, err
	}
	return l.Log.Append(ctx, st, w)
}

func (l leveledLog) AppendBatch(ctx context.Context, st events.Stream, ws []events.Write) (events.Receipt, error) {
	if err := l.check(ctx, st, ws...); err != nil {
		return events.Receipt{}, err
	}
	return l.Log.AppendBatch(ctx, st, ws)
}

// AppendEach refuses all of ws if one is above the level.
func (l leveledLog) AppendEach(ctx context.Context, st events.Stream, ws []events.Write) []events.Result {
	if err := l.check(ctx, st, ws...); err != nil {
		return slices.Repeat([]events.Result{{Err: err}}, len(ws))
	}
	return l.Log.AppendEach(ctx, st, ws)
}
