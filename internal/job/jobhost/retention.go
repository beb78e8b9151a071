package jobhost

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

const (
	pruneEvery = 10 * time.Second
	// abandonedAfter is far longer than it takes to store a record after its parts.
	abandonedAfter = time.Hour
	// keepContinuation is as long as a parked answer can be replayed.
	keepContinuation = 90 * 24 * time.Hour
)

// Run drops the records that have expired, until ctx ends. Then it ends the effects of seats that could not be released.
func (h *Host) Run(ctx context.Context) error {
	tick := time.NewTicker(pruneEvery)
	defer tick.Stop()
	for {
		var err error
		select {
		case <-ctx.Done():
			for _, s := range h.all() {
				s.close()
			}
			return context.Cause(ctx)
		case <-tick.C:
			err = h.prune(ctx)
		case <-h.sweeps:
			err = errors.Join(h.sweepContinuations(ctx), h.sweepBlanks(ctx), h.sweepParts(ctx))
		}
		if err != nil && ctx.Err() == nil {
			h.Log.Warn("jobs_not_dropped", "err", err)
		}
	}
}

// Sweep has Run remove what crashes have left behind. It does not block.
func (h *Host) Sweep() {
	select {
	case h.sweeps <- struct{}{}:
	default:
	}
}

func (h *Host) all() []*seat {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Collect(maps.Values(h.seats))
}

func (h *Host) prune(ctx context.Context) (err error) {
	for _, s := range h.all() {
		for _, j := range s.jobs() {
			if len(job.Owed(*j)) > 0 || j.Deferred { // it may have been stored after its writer stopped waiting
				s.reconcile(j.Key)
			}
		}
		for _, key := range job.Expired(s.jobs(), time.Now()) {
			if err == nil && !s.answersWaitingMail(ctx, s.get(key)) {
				err = s.drop(ctx, key)
			}
		}
	}
	return err
}

// answersWaitingMail reports whether the inbox may still have mail that a person's reply in j has answered. Only j knows that.
func (s *seat) answersWaitingMail(ctx context.Context, j job.Record) bool {
	if j.Taking == nil || j.Taking.Answer.ID == "" {
		return false
	}
	oldest, err := s.Store.Stream(events.StreamMail).Next(ctx, s.Store.Subjects().Mail(j.Handle, events.Inbox), 1)
	return !errors.Is(err, events.ErrNotFound) && oldest.Seq <= j.Taking.Answer.MailEnd
}

func (h *Host) sweepContinuations(ctx context.Context) error {
	for _, s := range h.all() {
		for _, j := range s.jobs() {
			if !job.TraitsOf(j.Kind).Hidden {
				continue
			}
			_, answered, err := h.Shell.Completed(ctx, j.Handle, j.Awaits)
			if answered || time.Since(j.Created) > keepContinuation {
				err = s.drop(ctx, j.Key)
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// sweepBlanks drops the expired copies that erasures have left of jobs. Their seat's holder has not written them, and knows
// only those from before its tenure.
func (h *Host) sweepBlanks(ctx context.Context) error {
	for _, s := range h.all() {
		var blanks []*job.Record
		_, err := h.reader().Scan(ctx, s.handle(), func(j job.Record) {
			if _, blank := job.BlankedCall(j); blank {
				blanks = append(blanks, &j)
			}
		})
		for _, key := range job.Expired(blanks, time.Now()) {
			err = errors.Join(err, s.drop(ctx, key))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// sweepParts erases old parts that belong to no record.
func (h *Host) sweepParts(ctx context.Context) error {
	return h.dropOrphans(ctx, "*", func(handle, key, _ string) bool {
		s := h.of(handle)
		return s == nil || s.get(key).Kind != ""
	}, func(part events.Message) bool { return time.Since(part.At) >= abandonedAfter })
}

// dropOrphans erases the abandoned parts of a seat, or of "*", that no record names. It asks the log, because this
// node may have lost the seat, except about the parts that skip names.
func (d *Deps) dropOrphans(ctx context.Context, seat string, skip func(handle, key, digest string) bool, abandoned func(events.Message) bool) error {
	stream, subjects := d.Store.Stream(events.StreamMemories), d.Store.Subjects()
	parts, err := stream.Subjects(ctx, subjects.JobPart(seat, "*", "*"))
	if err != nil {
		return err
	}
	for subject := range parts {
		tokens := strings.Split(subject, ".")
		handle, key, digest := tokens[len(tokens)-3], tokens[len(tokens)-2], tokens[len(tokens)-1]
		if skip(handle, key, digest) || strings.ContainsAny(subject, "*>") {
			continue
		}
		named, err := d.reader().NamesPart(ctx, handle, key, digest)
		if err != nil {
			return err
		}
		if named {
			continue
		}
		msg, err := stream.Last(ctx, subject)
		if err == nil && abandoned(msg) {
			err = erase(ctx, d.Store, subject)
		}
		if err != nil && !errors.Is(err, events.ErrNotFound) {
			return err
		}
	}
	return nil
}

// eraseJob erases a record and its parts. The newest version goes last, so a crash cannot revive the job.
func eraseJob(ctx context.Context, store broker.Store, handle, key string) error {
	if err := erase(ctx, store, store.Subjects().Job(handle, key)); err != nil {
		return err
	}
	return erase(ctx, store, store.Subjects().JobPart(handle, key, "*"))
}

// drop erases a job, and forgets it.
func (s *seat) drop(ctx context.Context, key string) error {
	if err := s.dropKept(ctx, s.get(key)); err != nil {
		return err
	}
	if err := eraseJob(ctx, s.Store, s.handle(), key); err != nil {
		return err
	}
	s.Records.JobDropped(s.handle(), key)
	s.launcher.Forget(key)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.tracked, key)
	return nil
}

// dropKept erases the checkpoint that a job has kept, before the record goes that leads to it.
func (d *Deps) dropKept(ctx context.Context, j job.Record) error {
	if !job.KeepsCheckpoint(j) {
		return nil
	}

	return d.Coding.DropCheckpoint(ctx, j)
}

// dropForGood is drop for a job that no late copy may bring back. It waits for the seat's writes, which pruning must not.
func (s *seat) dropForGood(ctx context.Context, key string) error {
	settling, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	if err := s.Records.Settle(settling, s.handle()); err != nil {
		return err
	}
	return s.drop(ctx, key)
}

// Forget erases the ended jobs of the turn on some mail, and describes those that must stay.
func (h *Host) Forget(ctx context.Context, handle string, mail []string) (copies []string, err error) {
	s := h.of(handle)
	if s == nil {
		return nil, changingHands(handle)
	}
	for _, j := range job.OfMail(s.jobs(), mail) {
		switch {
		case job.TraitsOf(j.Kind).Hidden:
			copies = append(copies, "the context of the turn's question to another seat, until the answer has been worked on")
		case job.Open(*j) || len(job.Owed(*j)) > 0:
			copies = append(copies, "the open job "+j.ID()+", until 7 days after it ends")
		case !commands.DryRuns(ctx):
			if err := s.dropForGood(ctx, j.Key); err != nil {
				return nil, err
			}
		}
	}
	return copies, nil
}

// erase removes the messages under a subject of the stream of memories, oldest first, and overwrites them on disk.
func erase(ctx context.Context, store broker.Store, subject string) error {
	_, err := broker.EraseAll(ctx, store.Stream(events.StreamMemories), subject)
	return err
}
