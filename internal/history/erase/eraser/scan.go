package eraser

import (
	"context"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/projections/erasure"
)

const fetchBatch = 64

// scan reads the streams for one search.
type scan struct {
	*Eraser
	*finder.Search
	set    finder.Set
	read   map[events.Stream]uint64 // up to where
	unread int                      // messages that could not be decoded
	// sharing, if not nil, gets each message too.
	sharing *finder.Sharing

	answered   []finder.Trace  // versions of others' jobs that have her words, until they are removed
	apologized map[string]bool // by the id of the mail
	pastStop   bool            // this round has searched since it stopped the work
	unfetched  []finder.Ref    // kept after an error, because Wanted asks for each message once
}

func (e *Eraser) newScan(set finder.Set, kind events.ErasureKind, subject, name string) *scan {
	s := &scan{Eraser: e, Search: finder.NewSearch(set, kind, subject), set: set, read: map[events.Stream]uint64{}}
	s.Name, s.IsSeat = name, e.Fleet.IsSeat
	s.apologized = map[string]bool{}
	return s
}

// A reach says how far a search must get.
type reach bool

const (
	known  reach = false // to the ends that this node knows or is told, which may be a deposed leader's
	stored reach = true  // past all that is stored by now; in a cluster, that costs a marker in each stream
)

// next reads what is new in the streams, and returns what was not found before.
func (s *scan) next(ctx context.Context, to reach) ([]finder.Trace, events.ErasureFound, error) {
	if err := s.search(ctx, to); err != nil {
		return nil, events.ErasureFound{}, err
	}

	chat, err := s.Files.HasVisitor(ctx, s.Name)
	if chat {
		s.Count(streams.WebChats, s.Name)
	}
	found, e := s.Take()
	s.countAnswers(found, &e)
	e.WorkUpTo = s.read[events.StreamWork]
	if s.Name != "" { // even without a transcript, whose first entry may be on its way
		e.Work = append(e.Work, s.set.TranscriptToken(s.Name))
	}

	return found, e, err
}

// search reads what is new in the streams. What it finds is left for next to return.
func (s *scan) search(ctx context.Context, to reach) error {
	for _, st := range s.Streams() {
		if err := s.follow(ctx, st, to); err != nil {
			return fmt.Errorf("search %s: %w", st, err)
		}
	}

	for {
		if err := s.fetch(ctx, s.unfetched); err != nil {
			return err
		}

		s.unfetched = s.Wanted()
		if len(s.unfetched) == 0 {
			return nil
		}
	}
}

func (s *scan) follow(ctx context.Context, st events.Stream, to reach) error {
	stream := s.Store.Stream(st)
	end := stream.Info
	if to == stored {
		broker.Outdate(s.Store, st)
		end = broker.FactsOf(s.Store, st).End
	}

	info, err := end(ctx)
	if err != nil || info.Last <= s.read[st] {
		return err
	}
	last := info.Last
	span := follow.Span{From: s.read[st] + 1, To: last, Filters: s.Filter(s.Store.Subjects(), st)}
	if streams.Of(st).Compacted { // a message that is replaced meanwhile is found only after the old end
		span.To = follow.End
	}
	for m, err := range follow.Read(ctx, stream, span) {
		if err != nil {
			return err
		}
		last = max(last, m.Seq)
		t := s.trace(m)
		s.Add(t)
		if t.Answered != nil {
			s.answered = append(s.answered, t)
		}
		if s.sharing != nil {
			s.sharing.Add(t)
		}
	}
	s.read[st] = last
	return nil
}

func (s *scan) trace(m events.Message) finder.Trace {
	t, err := s.set.TraceOf(s.Store.Subjects(), m)
	if err != nil {
		s.unread++
	}
	return t
}

func (s *scan) fetch(ctx context.Context, wanted []finder.Ref) error {
	seqs := map[events.Stream][]uint64{}
	for _, ref := range wanted {
		seqs[ref.Stream] = append(seqs[ref.Stream], ref.Seq)
	}
	for st, all := range seqs {
		for some := range slices.Chunk(all, fetchBatch) {
			msgs, err := s.Store.Stream(st).GetEach(ctx, some...)
			if err != nil {
				return fmt.Errorf("read %s: %w", st, err)
			}
			for _, m := range msgs {
				s.Reconsider(s.trace(m))
			}
		}
	}
	return nil
}

// recorded reads what an erasure has found so far, and adds it to found. It fails if a new leader has less than the ledger:
// a holder would then leave a shared job alone, and the erasure would remove the other customers' mail with it.
func (e *Eraser) recorded(ctx context.Context, id string, found ...events.ErasureFound) (finder.Set, error) {
	var reached uint64
	state := e.state(id)
	for r, err := range broker.FactsOf(e.Store, events.StreamFleet).After(ctx, e.Store.Subjects().Erasure(id), 0) {
		if err != nil {
			return finder.Set{}, fmt.Errorf("read %s: %w", id, err)
		}
		if f, is := r.Event.(events.ErasureFound); is {
			found = append(found, f)
		}
		reached = r.Seq
	}
	if reached < state.Last {
		return finder.Set{}, leaderBehind(state.Last)
	}

	key, err := e.LoadKey(ctx)
	if err != nil {
		return finder.Set{}, err
	}
	if state.Done() { // what she has said in jobs since then stays
		return finder.NewSet(key, found), nil
	}

	return e.withPerson(finder.NewSet(key, found), state.Kind, state.Subject), nil
}

// count is a dry run.
func (e *Eraser) count(ctx context.Context, key finder.Key, r events.ErasureRequested, name string) (erasure.State, error) {
	s := e.newScan(e.withPerson(finder.NewSet(key, nil), r.Kind, r.Subject), r.Kind, r.Subject, name)
	traces, found, err := s.next(ctx, known)
	if err != nil {
		return erasure.State{}, err
	}
	copies, err := s.findCopies(ctx, traces)
	return erasure.State{
		Kind: r.Kind, Subject: r.Subject, By: r.By, Reason: r.Reason, Seats: found.Seats, Counts: found.Counts, Shared: s.Shared(), Copies: copies,
	}, err
}

// Find searches as a dry run does, and tells the sender's own messages from those that she shares. inCompany tells the
// senders that are no customers.
func (e *Eraser) Find(ctx context.Context, sender string, inCompany func(handle string) bool) (finder.Findings, error) {
	if err := e.refuseSeat(sender); err != nil {
		return finder.Findings{}, err
	}

	key, err := e.LoadKey(ctx)
	if err != nil {
		return finder.Findings{}, err
	}
	s := e.newScan(finder.NewSet(key, nil), events.EraseSender, key.Digest(events.EraseSender, sender), sender)
	s.sharing = finder.NewSharing(key, sender, inCompany)
	traces, _, err := s.next(ctx, known)
	if err != nil {
		return finder.Findings{}, err
	}

	marks := erasure.Marks{}
	for r, err := range broker.FactsOf(e.Store, events.StreamFleet).After(ctx, e.Store.Subjects().Erasure("*"), 0) {
		if err != nil {
			return finder.Findings{}, fmt.Errorf("read the erasures: %w", err)
		}
		marks.Add(r)
	}

	found := finder.Findings{Sender: s.Name, Mask: marks.Mask()}
	found.Own, found.Shared = s.sharing.Split(traces)

	return found, nil
}
