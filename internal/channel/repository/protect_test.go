package repository_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
)

// watchWith gives the seat a new tenure, in which unmatched stands for the holder's git.
func (r *rig) watchWith(unmatched func(context.Context, events.RepositorySpec) ([]string, error)) {
	var mode component.Mode
	r.must(r.pollers.Down(r.t.Context(), r.seat, mode))
	r.pollers.Unmatched = unmatched

	established := make(chan struct{})
	close(established)
	held := component.Held{Established: established}
	held.Tenure.Lease.ID = r.seat
	r.must(r.pollers.Up(r.t.Context(), held))
	synctest.Wait()
}

func TestProtectedPathsThatMatchNothingAreNoted(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		var fetches int
		var failure error
		r.with(func() { r.repo.Protect = []string{".github", ".Gitea", ".forgejo/workflows"} })
		r.watchWith(func(_ context.Context, repo events.RepositorySpec) ([]string, error) {
			r.with(func() { fetches++ })
			return repo.Protect, locked(r, &failure)
		})

		expect := func(after time.Duration, wantFetches int, want string) {
			t.Helper()
			r.pass(after)
			note := r.pollers.Note("dev")
			if got := locked(r, &fetches); got != wantFetches || (note == nil) != (want == "") {
				t.Fatalf("got %d fetches and the note %v, want %d and %q", got, note, wantFetches, want)
			}
			if note != nil {
				r.has(*note, want)
			}
		}
		expect(time.Hour, 0, "")

		r.with(func() { r.repo.Protect = []string{".github", "deplyo", "a b"} })
		r.pollers.Applied()
		expect(0, 1, `matches ["deplyo" "a b"] in protect`)
		r.labelled("ada", "ada")
		r.expect("Greet")
		expect(0, 1, "deplyo")
		if unread := r.pollers.Unread(); len(unread) > 0 {
			t.Errorf("the note counts as a failure: %q", unread)
		}

		r.with(func() { failure = errors.New("no answer") })
		expect(9*time.Minute+time.Second, 2, "not known")
		r.with(func() { failure = nil })
		expect(time.Minute, 3, "deplyo")
		r.watchWith(nil)
		expect(0, 3, "")
	})
}

func TestSlowCloneHoldsUpNoMail(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		r.with(func() { r.repo.Protect = []string{"deploy"} })
		r.watchWith(func(ctx context.Context, _ events.RepositorySpec) ([]string, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		})

		r.labelled("ada", "ada")
		r.expect("Greet")
	})
}
