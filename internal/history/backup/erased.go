package backup

import (
	"context"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/internal/job/lostcalls"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// ensureKeys creates the keys of erasures and of attestations, unless the fleet has them. Otherwise a later erasure or call would
// name its customer or its work under a key that the backup lacks, and match nothing after a restore. The writes need no gate,
// since they happen once.
func (s *snapshot) ensureKeys(ctx context.Context) error {
	for _, name := range []string{finder.KeyName, lostcalls.KeyName} {
		key := fleetstate.Key{Cell: fleetstate.Cell[[]byte]{Broker: s.Store, Name: name}}
		_, err := patiently(ctx, func() ([]byte, error) {
			fleet, err := broker.FleetLevel(ctx, s.Store)
			if err != nil || fleet < level.Three || fleet > level.Max {
				return nil, err
			}
			return key.Get(ctx)
		})
		if err != nil {
			return err
		}
	}

	return nil
}

// noteStart notes how far FLEET had got before anything was copied.
func (s *snapshot) noteStart(ctx context.Context) error {
	info, err := patiently(ctx, func() (broker.StreamInfo, error) { return s.Store.Stream(events.StreamFleet).Info(ctx) })
	s.start = info.Last
	return err
}

// noteErasure takes in a message of FLEET. An erasure that is still open at the instant goes on after a restore. One
// that ended during the copy would not, although the copy may have what it deleted.
func (s *snapshot) noteErasure(m events.Message) error {
	r := erasureEvent(s.Store.Subjects(), m)
	if _, ended := r.Event.(events.ErasureCompleted); ended && m.Seq > s.start {
		return errcode.New(errcode.BackupBusy, "a customer was erased during the backup; try again")
	}
	s.marks.Add(r)
	return nil
}

// erasureEvent decodes m if it belongs to an erasure, and returns the zero value otherwise.
func erasureEvent(s events.Subjects, m events.Message) (r events.Recorded) {
	if m.Stream == events.StreamFleet && strings.HasPrefix(m.Subject, strings.TrimSuffix(s.Erasure("*"), "*")) {
		r, _ = events.Decode(s, m)
	}
	return r
}

func hasErasure(all []erasure.State, id string) bool {
	return slices.ContainsFunc(all, func(s erasure.State) bool { return s.ID == id })
}

// noteLater takes in a message of a later file.
func (f *File) noteLater(m events.Message) {
	r := erasureEvent(f.subjects, m)
	if e, is := r.Event.(events.ErasureRequested); is && !hasErasure(f.erasures, e.ID) {
		f.ErasedSince = append(f.ErasedSince, erasure.Evolve(erasure.State{}, r))
	}
}
