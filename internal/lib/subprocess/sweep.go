package subprocess

import (
	"context"
	"maps"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// sweepLimit bounds the attempt to end what was left behind.
	sweepLimit = 5 * time.Second
	// againLimit is the same where a keeper has tried, and it is tried again at every
	// heartbeat.
	againLimit = time.Second
)

// SweepLeftovers ends the processes that a dead node left behind on this machine:
// what it remembered, what is marked with the data directory's id, and everything
// below them. Call it with the lock of that data directory held and before the
// first Run, since every marked process is a leftover only then. It returns how
// many it ended, and ErrAlive when some would not. Those stay remembered:
// their seats cannot be attached here before they are gone.
//
// It ends no other process: only those that are remembered, those whose program was
// started with the mark in its environment, and what these have started. Root sees the
// marks of all users' processes, other users see those of their own. So one kind can be
// missed: another user's process that left its session and lost its parents, after both
// its node and its keeper were killed.
func SweepLeftovers(ctx context.Context, started *Started, dataDirID string) (ended int, err error) {
	if err := markPart("data directory id", dataDirID); err != nil {
		return 0, err
	}
	if err := started.adopt(dataDirID); err != nil {
		return 0, err
	}
	defer removeGroups(dataDirID)
	var all []*run
	for _, runs := range started.runs {
		all = slices.AppendSeq(all, maps.Values(runs))
	}
	return started.end(ctx, sweepLimit, all...)
}

// EndChildren ends what is left of one owner's runs, also of runs that earlier processes
// started, and returns nil once it has seen that nothing is. Call it before a seat is
// attached or given up (spec H6, H7), when no run of the seat is under way.
func (s *Started) EndChildren(ctx context.Context, owner string) error {
	_, err := s.end(ctx, againLimit, s.of(owner)...)
	return err
}

// Ended is EndChildren that only looks, and passes over expected programs.
func (s *Started) Ended(ctx context.Context, owner string) error {
	_, err := s.end(ctx, 0, slices.DeleteFunc(s.of(owner), func(r *run) bool { return r.expected.Load() })...)
	return err
}

// Count says how many processes the seat's runs have, nil when that cannot be told.
func (s *Started) Count(seat string) *int {
	found, err := s.look(s.of(seat))
	if err != nil {
		return nil
	}
	n := 0
	for _, p := range found {
		if !isKeeper(p) {
			n++
		}
	}
	return &n
}

// end ends the runs and forgets those that have no process left. It goes on until a look
// finds nothing: a process may start another one between the look and its end. Without
// a limit it only looks.
func (s *Started) end(ctx context.Context, limit time.Duration, runs ...*run) (ended int, err error) {
	deadline, resist := earlier(ctx, time.Now().Add(limit)), false
	for {
		found, err := s.look(runs)
		if err != nil || len(found) == 0 {
			return ended, err
		}
		if resist || !time.Now().Before(deadline) {
			return ended, newAlive(found)
		}
		for _, p := range found {
			if isKeeper(p) {
				// It ends by itself, and just when nothing is left below it, which it knows
				// better than a search. But it may have been stopped.
				signalProcess(p, unix.SIGCONT)
				continue
			}
			signalProcess(p, unix.SIGKILL)
		}
		left := awaitEnd(found, deadline)
		ended += len(found) - len(left)
		resist = len(left) > 0
	}
}

// look finds the live processes of the runs and forgets the runs that have none.
func (s *Started) look(runs []*run) ([]process, error) {
	if len(runs) == 0 {
		return nil, nil
	}
	table, err := processTable()
	if err != nil {
		return nil, err
	}
	// A leftover may have started this node. Neither the node nor what it started is a
	// leftover, and without the node's row neither is found.
	delete(table, os.Getpid())
	marked := map[string][]process{}
	for pid, p := range table {
		if mark := markOf(pid); mark != "" {
			marked[mark] = append(marked[mark], p)
		}
	}
	var all []process
	for _, r := range runs {
		found := s.update(r, func(program process, known []process) []process {
			return living(table, program, append(known, marked[r.mark]...), hidden)
		})
		all = append(all, found...)
	}
	return all, nil
}

// living is what the table shows of a run: its known processes, all in the session
// that its program began, and everything below them. hidden says whether a process
// runs that the table does not show.
func living(table map[int]process, program process, known []process, hidden func(process) bool) []process {
	found := map[int]process{}
	for _, p := range append(known, program) {
		now, shown := table[p.pid]
		if shown && now.start == p.start && !now.zombie {
			found[p.pid] = now
		} else if !shown && p.pid != 0 && hidden(p) {
			found[p.pid] = p
		}
	}
	// The kernel does not reuse the id of a session that still has a process. So if
	// another process has the id now, the session is empty.
	if first, shown := table[program.pid]; program.pid != 0 && (!shown || first.start == program.start) {
		for pid, p := range table {
			if p.session == program.pid && p.start >= program.start && !p.zombie {
				found[pid] = p
			}
		}
	}
	for _, p := range descendants(table, slices.Collect(maps.Keys(found))...) {
		found[p.pid] = p
	}
	return slices.SortedFunc(maps.Values(found), func(a, b process) int { return a.pid - b.pid })
}

// earlier is the sooner of ctx's deadline and t; a ctx that ended already is now.
func earlier(ctx context.Context, t time.Time) time.Time {
	if ctx.Err() != nil {
		return time.Now()
	}
	if d, ok := ctx.Deadline(); ok && d.Before(t) {
		return d
	}
	return t
}
