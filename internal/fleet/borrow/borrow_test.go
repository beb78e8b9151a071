package borrow_test

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/borrow"
	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// script records the calls of one loan, and fails those that it has an error for.
type script struct {
	calls []string
	fail  map[string]error
	now   clock.Instant
}

func (s *script) call(ctx context.Context, name string) error {
	s.calls = append(s.calls, name)
	return cmp.Or(ctx.Err(), s.fail[name])
}

func (s *script) Claim(ctx context.Context, l events.Lease, _ commands.Claim, _ commands.Unseen) (commands.Tenure, error) {
	return commands.Tenure{Lease: l, Epoch: 3, Claimed: 7}, s.call(ctx, "claim")
}

func (s *script) Release(ctx context.Context, _ commands.Tenure, _ events.Reason, _ string) error {
	return s.call(ctx, "release")
}

func (s *script) terms() borrow.Terms {
	return borrow.Terms{
		Leases: s, Now: func() clock.Instant { return s.now }, TTL: time.Minute, Reason: events.ReasonRetirement,
		Gate:        func(ctx context.Context, upTo uint64) error { return s.call(ctx, fmt.Sprint("gate@", upTo)) },
		NotReleased: func(commands.Tenure, error) { s.calls = append(s.calls, "unreleased") },
	}
}

// TestSeatStopsAtTheFirstFailure also proves that whatever was claimed is released.
func TestSeatStopsAtTheFirstFailure(t *testing.T) {
	const all = "gate@0 claim gate@7 work release"
	failed := errors.New("failed")
	for _, tt := range []struct {
		step  string
		err   error
		calls string
		want  error
	}{
		{"", nil, all, nil},
		{"gate@0", failed, "gate@0", failed},
		{"claim", failed, "gate@0 claim", failed},
		{"gate@7", failed, "gate@0 claim gate@7 release", failed},
		{"work", failed, all, failed},
		{"release", failed, all + " unreleased", nil},
		{"release", &aggregates.EndedError{}, all, nil},
	} {
		s := &script{fail: map[string]error{tt.step: tt.err}}
		err := borrow.Seat(t.Context(), "a", s.terms(), func(ctx context.Context, _ borrow.Lease) error { return s.call(ctx, "work") })
		if got := strings.Join(s.calls, " "); got != tt.calls || !errors.Is(err, tt.want) {
			t.Errorf("%q fails with %T: calls %q, error %v; want %q, %v", tt.step, tt.err, got, err, tt.calls, tt.want)
		}
	}
}

func TestSeatNamesTheHolder(t *testing.T) {
	for _, refused := range []error{&aggregates.HeldError{Owner: "b:1"}, &aggregates.ReservedError{Successor: "b:1"}} {
		s := &script{fail: map[string]error{"claim": refused}}
		var held *borrow.HeldError
		if err := borrow.Seat(t.Context(), "a", s.terms(), nil); !errors.As(err, &held) || held.By != "b:1" {
			t.Errorf("%T: got %v, want a HeldError by b:1", refused, err)
		}
	}
}

func TestLeaseLastsHalfATTLAtMost(t *testing.T) {
	for limit, want := range map[time.Duration]time.Duration{0: 30 * time.Second, time.Second: time.Second, time.Hour: 30 * time.Second} {
		s := &script{}
		terms := s.terms()
		terms.Limit = limit
		err := borrow.Seat(t.Context(), "a", terms, func(ctx context.Context, l borrow.Lease) error {
			if deadline, ok := ctx.Deadline(); !ok || time.Until(deadline) > want {
				t.Errorf("limit %v: the context outlasts the lease", limit)
			}
			s.now = s.now.Add(want - 1)
			if epoch, err := l.MayStart("a"); epoch != 3 || err != nil {
				t.Errorf("limit %v: just before its end MayStart = %d, %v", limit, epoch, err)
			}
			s.now = s.now.Add(1)
			return l.Fence("a", 3)
		})
		if !errors.Is(err, borrow.ErrExpired) {
			t.Errorf("limit %v: after %v Fence = %v", limit, want, err)
		}
	}
}

func TestSeatIsReleasedAfterTheCallerLeft(t *testing.T) {
	for finish, want := range map[bool]error{false: context.Canceled, true: nil} {
		s := &script{}
		terms := s.terms()
		terms.Finish = finish
		ctx, leave := context.WithCancel(t.Context())
		err := borrow.Seat(ctx, "a", terms, func(ctx context.Context, _ borrow.Lease) error {
			leave()
			return ctx.Err()
		})
		if !errors.Is(err, want) || s.calls[len(s.calls)-1] != "release" {
			t.Errorf("Finish %v: error %v, calls %q", finish, err, s.calls)
		}
	}
}
