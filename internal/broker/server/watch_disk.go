package server

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	// flushFile is written only to time it. NATS does not tell how long its own flushes take.
	flushFile = "FLUSH"
	// The pauses between two measurements. A single server has no lead to move, and may run on a laptop.
	flushEvery      = 500 * time.Millisecond
	flushAloneEvery = 5 * time.Second
)

func (s *Server) measureFlushes(ctx context.Context) error {
	pause := flushEvery
	if s.servers == 1 {
		pause = flushAloneEvery
	}

	for {
		s.panel.change(func() { s.panel.flushes.Begin(time.Now()) })
		err := flushOnce(filepath.Join(string(s.store), flushFile))
		s.panel.change(func() { s.panel.flushes.End(time.Now(), err == nil) })

		if !retry.Sleep(ctx, pause) {
			return context.Cause(ctx)
		}
	}
}

func flushOnce(path string) error {
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	defer f.Close()

	if _, err := f.Write([]byte{'\n'}); err != nil {
		return err
	}

	return f.Sync()
}

// watchDisk reports a slow disk. It gives up the lead while the others are much faster, or one has messages that this
// server lacks. If no other is fit either, nothing moves.
func (s *Server) watchDisk(ctx context.Context) error {
	var disk vitals.Disk
	var next time.Time
	pauses := broker.Pacing{Least: gatherPauseMin, Most: gatherPauseMax}

	for retry.Sleep(ctx, statusEvery) {
		own, others := s.panel.read()
		problem, tooSlow := disk.Observe(own, others, s.size(), time.Now())
		s.report(vitals.SlowDisk, problem)

		isFit := func(other vitals.Status) bool { return s.Unfit(other.Server) == "" }
		unfit := tooSlow || own.Lacks != ""
		if !unfit || !slices.ContainsFunc(others, isFit) || time.Now().Before(next) {
			continue
		}

		if moved := s.yield(ctx); moved > 0 {
			s.log.log.Warn("broker_lead_given_up", "server", s.Name(), "why", "it "+s.Unfit(s.Name()), "moved", moved, "do", "check this machine's disk")
			next = time.Now().Add(pauses.Next(time.Now()))
		}
	}

	return context.Cause(ctx)
}
