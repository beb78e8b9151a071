package broker

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Limits of markers.
const (
	// MarkEvery is how often a running node marks the streams; a boot does too.
	MarkEvery = time.Hour
	// markTries bounds how often one marker is tried for.
	markTries = 5
	// markerWalk bounds how many entries of a marker subject one check reads.
	markerWalk = 10_000
)

// Marker writes marker events with random ids into the streams of a fleet, and
// records the other streams' in FLEET.
type Marker struct {
	Store  Store
	Source events.Incarnation // who writes them
}

// Mark creates the missing streams of the fleet's level, and marks every stream once: at boot, before anything is read.
// FLEET comes first: the sooner after a restore it is marked, the fewer positions are
// below its marker. It returns the new identities.
func (k Marker) Mark(ctx context.Context) (map[events.Stream]events.StreamIdentity, error) {
	fleet, err := FleetLevel(ctx, k.Store)
	if err != nil {
		return nil, err
	}
	if err := CreateStreams(ctx, k.Store, fleet); err != nil {
		return nil, err
	}

	identities := map[events.Stream]events.StreamIdentity{}
	for _, s := range settingsAt(k.Store.Subjects().Prefix(), fleet) { // FLEET first
		id, marked, err := k.mark(ctx, s)
		if err != nil {
			return nil, fmt.Errorf("mark stream %s: %w", s.stream, err)
		}
		identities[s.stream] = id
		if s.stream == events.StreamFleet {
			continue
		}
		if err := k.record(ctx, marked); err != nil {
			return nil, fmt.Errorf("record the marker of %s: %w", s.stream, err)
		}
	}
	return identities, nil
}

// Run marks the streams that have changed, every MarkEvery until ctx ends. A failure is
// reported to failed and made up for by the next.
func (k Marker) Run(ctx context.Context, failed func(error)) error {
	tick := time.NewTicker(MarkEvery)
	defer tick.Stop()
	firsts := map[events.Stream]uint64{}
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C:
			if err := k.markChanged(ctx, firsts); err != nil && ctx.Err() == nil {
				failed(err)
			}
		}
	}
}

// mark puts one marker into one stream. A try of unknown outcome is followed by
// another marker: two are as good as one.
func (k Marker) mark(ctx context.Context, s settings) (id events.StreamIdentity, marked events.StreamMarked, err error) {
	for range markTries {
		if id, marked, err = k.markOnce(ctx, s); err == nil || !retry.Sleep(ctx, settlePauseMax) {
			break
		}
	}
	return id, marked, err
}

func (k Marker) markOnce(ctx context.Context, s settings) (events.StreamIdentity, events.StreamMarked, error) {
	info, err := k.Store.Stream(s.stream).Info(ctx)
	if err != nil {
		return events.StreamIdentity{}, events.StreamMarked{}, err
	}
	return k.markIn(ctx, s, info.CreatedAt)
}

// markIn writes one marker to a stream that was created at that time.
func (k Marker) markIn(ctx context.Context, s settings, created time.Time) (id events.StreamIdentity, marked events.StreamMarked, err error) {
	id = identityOf(created)
	id.MarkerID = token()
	marked = events.StreamMarked{Stream: s.stream, Marker: id.MarkerID, CreatedAt: id.CreatedAt}
	id.MarkerSeq, err = k.append(ctx, s.stream, s.markers(id.MarkerID), marked)
	return id, marked, err
}

// append encodes a marker for its subject, and stores it.
func (k Marker) append(ctx context.Context, st events.Stream, subject string, marked events.StreamMarked) (uint64, error) {
	meta := events.Meta{ID: token(), Source: k.Source, Time: time.Now(), Command: token()}
	w, err := events.Encode(k.Store.Subjects(), meta, marked)
	if err != nil {
		return 0, err
	}
	w.Subject = subject
	ctx, cancel := context.WithTimeout(ctx, DefaultTimeout)
	defer cancel()
	return k.Store.Stream(st).Append(ctx, w)
}

// record tells FLEET of another stream's marker.
func (k Marker) record(ctx context.Context, marked events.StreamMarked) (err error) {
	for range markTries {
		if _, err = k.append(ctx, events.StreamFleet, k.Store.Subjects().FleetLog(), marked); err == nil || !retry.Sleep(ctx, settlePauseMax) {
			break
		}
	}
	return err
}

// markers is the subject of the marker with that id; "*" for the filter of all.
func (s settings) markers(id string) string {
	return s.prefix + "." + s.token + "." + strings.Replace(s.marker, "%s", id, 1)
}

func token() string {
	b := make([]byte, 16)
	_, _ = rand.Read(b) // never fails, by its documentation
	return hex.EncodeToString(b)
}

// markerOf returns the id of the marker that m is for its own stream, and false
// for every other message: also for FLEET's records of other streams' markers.
func markerOf(m events.Message) (id string, ok bool) {
	if m.Header.Get(events.HeaderType) != events.NameStreamMarked {
		return "", false
	}
	var marked struct {
		Stream events.Stream `json:"stream"`
		Marker string        `json:"marker"`
	}
	if err := json.Unmarshal(m.Data, &marked); err != nil || marked.Stream != m.Stream || marked.Marker == "" {
		return "", false
	}
	return marked.Marker, true
}

// markerUpTo returns the identity of a stream for a reader at position upTo: its creation and the newest marker at or
// below. Without a marker there, only the creation is set. newest is the newest message among the markers, or the zero value.
func markerUpTo(ctx context.Context, store Store, st events.Stream, newest events.Message, upTo uint64) (events.StreamIdentity, error) {
	s, filter := store.Stream(st), markerFilterOf(store, st)
	info, err := s.Info(ctx)
	if err != nil {
		return events.StreamIdentity{}, err
	}
	id, m := identityOf(info.CreatedAt), newest
	for range markerWalk {
		if m.Seq > upTo {
			m, err = lastBelow(ctx, beforeKnown{s}, filter, upTo+1)
		}
		if err != nil && !errors.Is(err, events.ErrNotFound) {
			return events.StreamIdentity{}, err
		}
		if marker, ok := markerOf(m); ok || m.Seq == 0 {
			id.MarkerSeq, id.MarkerID = m.Seq, marker
			return id, nil
		}
		upTo = m.Seq - 1 // a foreign message
	}
	return events.StreamIdentity{}, fmt.Errorf("stream %s has no marker among the last %d entries of %s", st, markerWalk, filter)
}

// beforeKnown is a stream that is searched from below a message that is known to match. A copy that finds none is old.
type beforeKnown struct{ Stream }

func (s beforeKnown) Next(ctx context.Context, filter string, from uint64) (m events.Message, _ error) {
	err := until(ctx, func() (_ bool, err error) {
		if m, err = s.Stream.Next(ctx, filter, from); errors.Is(err, events.ErrNotFound) {
			return false, nil
		}

		return true, err
	})

	return m, err
}

// CheckIdentity verifies that a stream is the one in which a reader at position
// upTo knew want: created at the same time, the marker at its place, and no
// marker between it and the position that the reader did not see. The last
// catches a stream that was restored to an older state and has grown past every
// position since (Schedule16). It returns an *IdentityError, or
// why the stream could not be asked.
func CheckIdentity(ctx context.Context, store Store, st events.Stream, want events.StreamIdentity, upTo uint64) error {
	s, filter := store.Stream(st), markerFilterOf(store, st)
	info, err := InfoAt(ctx, s, upTo)
	if err != nil {
		return err
	}
	have := identityOf(info.CreatedAt)
	wrong := func(reason IdentityReason) error {
		return &IdentityError{Stream: st, Reason: reason, Want: want, Have: have}
	}
	switch {
	case want.CreatedAt != have.CreatedAt:
		return wrong(Recreated)
	case upTo > info.Last:
		return wrong(Shorter)
	}
	if want.MarkerSeq > 0 {
		m, err := s.Get(ctx, want.MarkerSeq)
		switch {
		case errors.Is(err, events.ErrNotFound) && store.lossAccepted():
			have = want // the markers after it must still be known ones
		case errors.Is(err, events.ErrNotFound) && want.MarkerSeq < info.First:
			return wrong(MarkerAged)
		case errors.Is(err, events.ErrNotFound):
			return wrong(MarkerGone)
		case err != nil:
			return err
		default:
			have.MarkerSeq = m.Seq
			have.MarkerID, _ = markerOf(m)
		}
		if have.MarkerID != want.MarkerID {
			return wrong(MarkerGone)
		}
	}
	return noForeign(ctx, s, filter, want.MarkerSeq+1, upTo, func(m events.Message, id string) error {
		have.MarkerSeq, have.MarkerID = m.Seq, id
		return wrong(MarkerForeign)
	})
}

// noForeign looks for a marker in [from, upTo].
func noForeign(ctx context.Context, s Stream, filter string, from, upTo uint64, found func(events.Message, string) error) error {
	for range markerWalk {
		m, err := s.Next(ctx, filter, from)
		if errors.Is(err, events.ErrNotFound) || err == nil && m.Seq > upTo {
			return nil
		}
		if err != nil {
			return err
		}
		if id, ok := markerOf(m); ok {
			return found(m, id)
		}
		from = m.Seq + 1
	}
	return fmt.Errorf("more than %d entries under %s between a marker and the position that rests on it", markerWalk, filter)
}

func markerFilterOf(store Store, st events.Stream) string {
	for _, s := range allSettings(store.Subjects().Prefix()) {
		if s.stream == st {
			return s.markers("*")
		}
	}
	panic(fmt.Sprintf("broker: no stream %q", st))
}
