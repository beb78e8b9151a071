package commands

import (
	"context"
	"errors"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// maxReads bounds how many reads of one command are on their way at once.
const maxReads = 8

// Claiming is one lease of several that are asked for together.
type Claiming struct {
	Lease events.Lease
	Claim Claim
}

// Claimed is the answer for one of them; Err is as of Claim.
type Claimed struct {
	Tenure Tenure
	Err    error
}

// ClaimEach is Claim for several leases, no two of them the same: each is won or
// not by itself, and those that may be are written in atomic batches, so that a
// pass pays for its writes once and not for each seat. The answers are in the order
// of cs.
func (s *Shell) ClaimEach(ctx context.Context, cs []Claiming, unseen Unseen) []Claimed {
	out := make([]Claimed, len(cs))
	if len(cs) == 1 { // a batch of one costs more than a write
		out[0].Tenure, out[0].Err = s.Claim(ctx, cs[0].Lease, cs[0].Claim, unseen)
		return out
	}
	cs = s.withHints(ctx, cs)
	asked := make([]asking, len(cs))
	atOnce(len(cs), func(i int) { asked[i], out[i].Err = s.ask(ctx, cs[i], unseen) })
	var ws []events.Write
	var of []int // ws[k] claims cs[of[k]]
	for i, a := range asked {
		if out[i].Err == nil {
			ws, of = append(ws, a.write), append(of, i)
		}
	}
	var again []int // others wrote first, or the caller's hint was wrong
	for k, r := range s.log.AppendEach(ctx, events.StreamFleet, ws) {
		i := of[k]
		switch {
		case r.Err == nil:
			out[i].Tenure = asked[i].tenure(cs[i].Claim, r.Seq)
		case errors.Is(r.Err, events.ErrConflict):
			again = append(again, i)
		default:
			out[i].Err = r.Err
		}
	}
	atOnce(len(again), func(k int) {
		i := again[k]
		c := cs[i].Claim
		c.Seen = nil
		out[i].Tenure, out[i].Err = s.Claim(ctx, cs[i].Lease, c, unseen)
	})
	return out
}

// asking is a claim that was decided and is not written yet.
type asking struct {
	write events.Write
	claim events.LeaseClaimed
}

// tenure is what the claim has begun once it is stored at seq.
func (a asking) tenure(c Claim, seq uint64) Tenure {
	return Tenure{
		Lease: a.claim.Lease, Owner: a.claim.Owner, Epoch: a.claim.Epoch, Claimed: seq, Last: seq,
		Local: c.Local, Pulse: c.Pulse, FormerEnded: a.claim.Over.Dead(),
	}
}

// ask decides a claim on what the caller has seen, where that allows it, else on
// what the log's leader says. A free lease is not renewed, so readers of edges have seen
// its newest event: the hint is mostly right. It never makes ask refuse a claim.
func (s *Shell) ask(ctx context.Context, c Claiming, unseen Unseen) (asking, error) {
	if seen := c.Claim.Seen; seen != nil && seen.Status == aggregates.LeaseFree {
		if claimed, err := s.decideClaim(c.Lease, c.Claim, *seen, unseen); err == nil {
			return s.claimWrite(ctx, c.Lease, claimed, seen.Last)
		}
	}
	now, err := s.Lease(ctx, c.Lease)
	if err != nil {
		return asking{}, err
	}
	claimed, err := s.decideClaim(c.Lease, c.Claim, now, unseen)
	if err != nil {
		return asking{}, err
	}
	return s.claimWrite(ctx, c.Lease, claimed, now.Last)
}

func (s *Shell) claimWrite(ctx context.Context, l events.Lease, claimed events.Event, last uint64) (asking, error) {
	m := s.meta()
	claim := claimed.(events.LeaseClaimed)
	m.Epoch = claim.Epoch
	w, err := s.leaseWrite(ctx, l, m, claimed, last)
	return asking{w, claim}, err
}

// atOnce runs do for 0 to n-1, several at once, and returns when all are done.
func atOnce(n int, do func(i int)) {
	var work errgroup.Group
	work.SetLimit(maxReads)
	for i := range n {
		work.Go(func() error { do(i); return nil })
	}
	_ = work.Wait() // none of them fails
}
