package llm_test

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// ticking is a stream that has one more byte after each gap. Like TLS, it gives one at a time.
type ticking struct {
	began       time.Time
	gap         time.Duration
	read, waits int
	length      int
}

func (s *ticking) Read([]byte) (int, error) {
	if s.read == s.length {
		return 0, io.EOF
	}
	s.read++
	if wait := time.Until(s.began.Add(time.Duration(s.read) * s.gap)); wait > 0 {
		s.waits++
		<-time.After(wait)
	}
	return 1, nil
}

func TestThePauseGrowsWithTheSquareOfTheStreams(t *testing.T) {
	for streams, want := range map[int64]time.Duration{
		168: 0, 200: 100 * time.Millisecond, 400: 400 * time.Millisecond, 1000: 600 * time.Millisecond,
	} {
		if got := llm.PauseFor(streams, 2, time.Minute); got != want {
			t.Errorf("%d streams on two processors rest for %v, want %v", streams, got, want)
		}
	}
}

func TestOnlyABusyNodeReadsInBursts(t *testing.T) {
	const gap = 20 * time.Millisecond
	for name, c := range map[string]struct {
		streams           int64
		gap               time.Duration
		length, mostWaits int
		mostLate          time.Duration
		thought           time.Duration // before the stream began
	}{
		"few streams":     {150, gap, 100, 100, 0, 0},
		"many":            {1000, gap, 100, 30, llm.MaxPause, 0},
		"very many":       {100_000, gap, 1000, 200, llm.MaxPause, 0},
		"after thinking":  {1000, gap, 100, 8, llm.MaxPause, time.Second},
		"a short answer":  {1000, gap, 4, 4, 0, 0},
		"a fast endpoint": {1000, time.Millisecond, 10_000, 300, llm.MaxPause, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := &ticking{began: time.Now(), gap: c.gap, length: c.length}
			r := llm.Paced(t.Context(), s, c.streams, s.began.Add(-c.thought))
			n, err := io.Copy(io.Discard, r)
			late := time.Since(s.began) - time.Duration(c.length)*c.gap
			if err != nil || int(n) != c.length || s.waits > c.mostWaits || late > c.mostLate {
				t.Errorf("%s: %d bytes after %d waits, %v late, %v", name, n, s.waits, late, err)
			}
		})
	}
}
