package poll_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/poll"
)

func TestFor(t *testing.T) {
	for name, c := range map[string]struct {
		trueFrom, cancelAt time.Duration
		checks             int
		want               string
	}{
		"at once":                {0, time.Hour, 1, "<nil>"},
		"later":                  {5 * time.Second, time.Hour, 3, "<nil>"},
		"at the last check":      {12 * time.Second, time.Hour, 5, "<nil>"},
		"never":                  {time.Hour, time.Hour, 5, "after 10s: check 5"},
		"until the context ends": {time.Hour, 4 * time.Second, 2, "context deadline exceeded: check 2"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), c.cancelAt)
				defer cancel()
				began, checks := time.Now(), 0
				err := poll.For(ctx, 10*time.Second, 3*time.Second, func() error {
					checks++
					if time.Since(began) < c.trueFrom {
						return fmt.Errorf("check %d", checks)
					}
					return nil
				})
				if fmt.Sprint(err) != c.want || checks != c.checks {
					t.Errorf("got %v after %d checks, want %s after %d", err, checks, c.want, c.checks)
				}
			})
		})
	}
}

// failing is a test that notes its failure.
type failing struct {
	testing.TB
	said string
}

func (f *failing) Fatalf(format string, args ...any) { f.said = fmt.Sprintf(format, args...) }

func TestFailureSaysWhatWasWaitedFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &failing{TB: t}
		poll.Until(f, time.Minute, time.Second, "it rains", func() bool { return false })
		if want := "waiting until it rains: after 1m0s: it has not happened"; f.said != want {
			t.Errorf("got %q, want %q", f.said, want)
		}
		poll.UntilNil(f, time.Minute, time.Second, "it rains", func() error { return errors.New("no cloud") })
		if want := "waiting until it rains: after 1m0s: no cloud"; f.said != want {
			t.Errorf("got %q, want %q", f.said, want)
		}
	})
}

func TestUntilWaitsInACleanup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() {
			checks := 0
			if took := poll.Until(t, time.Minute, time.Second, "the third check", func() bool { checks++; return checks == 3 }); took != 2*time.Second {
				t.Errorf("it took %v, want two pauses", took)
			}
		})
	})
}
