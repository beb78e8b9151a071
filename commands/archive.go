package commands

import (
	"context"

	"github.com/seat-tenure/tenure/events"
)

// Attest appends the attestation of a call. Readers tolerate copies, so the caller may repeat it after any error.
func (s *Shell) Attest(ctx context.Context, e events.CallAttested) error {
	return s.aboutCall(ctx, e.CallRef, e)
}

// Conclude appends the outcome of an attested call, also after its tenure. It may be repeated, too.
func (s *Shell) Conclude(ctx context.Context, e events.CallConcluded) error {
	return s.aboutCall(ctx, e.CallRef, e)
}

// aboutCall appends without a TenureCheck, on which a seat's concurrent calls would collide. The call's row in the seat's
// memory is what fences it.
func (s *Shell) aboutCall(ctx context.Context, call events.CallRef, e events.Event) error {
	m := s.meta()
	m.Epoch = call.Epoch
	w, err := s.write(m, e, nil)
	if err == nil {
		_, err = s.log.Append(ctx, events.StreamFleet, w)
	}
	return err
}

// LastSeal reads the archive's newest seal from the leader. seq is 0 if there is none.
func (s *Shell) LastSeal(ctx context.Context) (e events.ArchiveSealed, seq uint64, err error) {
	r, _, err := s.newest(ctx, events.StreamFleet, s.subjects.Archive())
	e, _ = r.Event.(events.ArchiveSealed)
	return e, r.Seq, err
}

// Seal appends e and returns its position. It fails with events.ErrConflict if the newest seal is no longer the one at last.
func (s *Shell) Seal(ctx context.Context, e events.ArchiveSealed, last uint64) (seq uint64, _ error) {
	w, err := s.write(s.meta(), e, &events.Check{Subject: s.subjects.Archive(), Last: last})
	if err != nil {
		return 0, err
	}
	stored, err := s.log.Append(ctx, events.StreamFleet, w)
	return stored.Seq, err
}
