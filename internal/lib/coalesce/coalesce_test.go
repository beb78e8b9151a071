package coalesce_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/internal/lib/coalesce"
)

// TestCallersShareTheNextRead: a thousand callers who come during a read get one later read, not that one.
func TestCallersShareTheNextRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g coalesce.Group[int]
		var callers sync.WaitGroup
		reads, proceed := 0, make(chan struct{})
		ask := func(want int) {
			got, err := g.Do(t.Context(), "k", func() (int, error) { <-proceed; reads++; return reads, nil })
			if got != want || err != nil {
				t.Errorf("got read %d, %v; want %d", got, err, want)
			}
		}
		callers.Go(func() { ask(1) })
		synctest.Wait()
		for range 1000 {
			callers.Go(func() { ask(2) })
		}
		synctest.Wait()
		close(proceed)
		callers.Wait()
		ask(3)
	})
}

// TestFailuresAreNotShared: who waits behind a read that fails reads again, and may give up meanwhile.
func TestFailuresAreNotShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var g coalesce.Group[string]
		var callers sync.WaitGroup
		proceed, failure := make(chan struct{}), errors.New("no answer")
		for range 3 {
			callers.Go(func() {
				read := false
				_, err := g.Do(t.Context(), "k", func() (string, error) { read = true; <-proceed; return "", failure })
				if !read || !errors.Is(err, failure) {
					t.Errorf("read: %v, %v", read, err)
				}
			})
		}
		synctest.Wait()
		gone, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := g.Do(gone, "k", nil); !errors.Is(err, context.Canceled) {
			t.Errorf("a caller that left got %v", err)
		}
		if got, err := g.Do(t.Context(), "other", func() (string, error) { return "own", nil }); got != "own" || err != nil {
			t.Errorf("another key got %q, %v", got, err)
		}
		close(proceed)
		callers.Wait()
	})
}
