// Package poll waits for a condition that no event announces, by checking it again and again. Every wait has a limit,
// and a failure says what was waited for.
//
// A check runs on the caller's goroutine: once at the start, and again after each pause. The limit never interrupts a
// check, and only a check that fails after the limit ends the wait. Inside a testing/synctest bubble the pauses pass in
// virtual time. The package imports nothing of the product, so every test can use it.
package poll

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"
)

// For calls check until it returns nil. When the limit has passed or ctx has ended, it returns the last error.
func For(ctx context.Context, limit, pause time.Duration, check func() error) error {
	for began := time.Now(); ; {
		err := check()
		if err == nil {
			return nil
		}
		if time.Since(began) > limit {
			return fmt.Errorf("after %v: %w", limit, err)
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", context.Cause(ctx), err)
		}
	}
}

// UntilNil is For in a test, which fails with what and the last error. It returns how long it waited.
// It also works in a cleanup, where the test's context has ended.
func UntilNil(tb testing.TB, limit, pause time.Duration, what string, check func() error) time.Duration {
	tb.Helper()
	began := time.Now()
	if err := For(context.WithoutCancel(tb.Context()), limit, pause, check); err != nil {
		tb.Fatalf("waiting until %s: %v", what, err)
	}
	return time.Since(began)
}

// Until is UntilNil for a condition that has nothing to say about why it is false.
func Until(tb testing.TB, limit, pause time.Duration, what string, ok func() bool) time.Duration {
	tb.Helper()
	return UntilNil(tb, limit, pause, what, func() error {
		if !ok() {
			return errors.New("it has not happened")
		}
		return nil
	})
}
