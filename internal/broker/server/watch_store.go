package server

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"
	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/damage"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// The scrub reads MAIL apart from the rest, and more often: a holder deletes what it has read past. At these rates it
// reads 400 MB of mail in a minute, and 5 GB of the rest in 45 minutes.
const (
	scrubMailRate  = 8 << 20 // bytes a second
	scrubMailPause = 10 * time.Second
	scrubRestRate  = 2 << 20
	scrubRestPause = 20 * time.Second
)

const (
	// crashedFor is how long purged messages may be back after a crash, until the server has replayed Raft's log.
	crashedFor = 10 * time.Minute
	// mendedFor is how long a server goes on saying that it was mended. The alarm lasts longer.
	mendedFor = 10 * time.Minute
)

// Watch looks after the server's health until ctx ends: its files and its disk's speed. It must have returned
// before Shutdown.
func (s *Server) Watch(ctx context.Context, subjects events.Subjects) error {
	isMail := func(stream string) bool { return stream == subjects.StreamName(events.StreamMail) }
	isRest := func(stream string) bool { return !isMail(stream) }

	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return s.scrub(ctx, isMail, scrubMailRate, scrubMailPause) })
	g.Go(func() error { return s.scrub(ctx, isRest, scrubRestRate, scrubRestPause) })
	loops := []func(context.Context) error{s.measureFlushes, s.watchDisk}
	if s.servers > 1 {
		loops = append(loops, s.talk, s.serveInspections, s.serveFlaws, s.compare)
	}
	for _, loop := range loops {
		g.Go(func() error { return loop(ctx) })
	}

	return g.Wait()
}

// AwaitDamage returns once Watch has found the store damaged, and the server answers from it no more than it must. Its
// node should then stop: the next start mends the store, or says what to do.
func (s *Server) AwaitDamage(ctx context.Context) (found bool) {
	select {
	case <-s.retired:
		return true
	case <-ctx.Done():
		return false
	}
}

// condemn gives up the store.
func (s *Server) condemn(ctx context.Context, found damage.Findings) {
	s.condemned.Do(func() {
		defer close(s.retired)

		s.log.log.Error("broker_store_damaged", "server", s.Name(), "what", found.String(), "do", damagedDo)
		s.panel.set(vitals.Damaged, damagedText(found))
		err := s.store.Note(found) // else the next start has to find it again

		// Any replica answers some reads, such as those of a seat's memory, so the server leaves before its node hands seats
		// over. Its routes stay, and its clients reach the others through them. A single server serves until the turns end.
		if s.servers > 1 {
			s.yield(ctx)
			err = errors.Join(err, s.ns.ShutdownJetStream())
		}
		if err != nil {
			s.log.log.Warn("broker_server", "text", err.Error())
		}
	})
}

func (s *Server) scrub(ctx context.Context, wants func(stream string) bool, rate int, pause time.Duration) error {
	for retry.Sleep(ctx, pause) {
		if err := s.scan(ctx, wants, rate); err != nil && ctx.Err() == nil {
			s.log.log.Warn("broker_scrub_failed", "err", err, "do", "correct what err names; until then, damage to the event log's files can go unnoticed")
		}
	}

	return context.Cause(ctx)
}

func (s *Server) scan(ctx context.Context, wants func(stream string) bool, rate int) error {
	for {
		found, err := s.store.Scrub(ctx, wants, rate)
		if err != nil || len(found) == 0 || s.StoreStopped() { // a full disk tears a write, and has an alarm of its own
			return err
		}
		if s.share(ctx, found[0]) {
			continue // it has stopped at that finding
		}
		if ctx.Err() != nil { // so the others have not answered
			return context.Cause(ctx)
		}
		s.condemn(ctx, found)

		return nil
	}
}

// inspectSelf scans all files at once. Any reader of the API can ask for that, so audits spend at most a tenth of the time on it.
func (s *Server) inspectSelf(ctx context.Context, why inspection) (vitals.Status, error) {
	s.inspecting.Lock()
	defer s.inspecting.Unlock()

	if s.StoreStopped() {
		return vitals.Status{}, errors.New("its disk has refused a write; " + broker.StoreStoppedDo)
	}

	var settled bool
	s.panel.change(func() { settled = s.panel.settled })
	if why == forCopy && !settled {
		return vitals.Status{}, errors.New("it has not compared its copy with another's yet")
	}

	if began := time.Now(); why == forCopy || began.After(s.inspectedUntil) {
		if err := s.scan(ctx, damage.All, 0); err != nil {
			return vitals.Status{}, err
		}
		s.inspectedUntil = began.Add(10 * time.Since(began))
	}
	own, _ := s.panel.read()

	return own, nil
}

// Inspect has this server and all that it hears scan their files now. It returns their statuses, in which a single
// server also counts a loss that its operator has accepted as damage. With an error, the servers that failed
// have the status that was known before.
func (s *Server) Inspect(ctx context.Context) ([]vitals.Status, error) {
	all := s.Vitals()
	var g errgroup.Group
	for i, known := range all {
		g.Go(func() (err error) {
			status := known
			switch {
			case known.Has(vitals.Damaged):
			case i == 0:
				status, err = s.inspectSelf(ctx, forAudit)
			default:
				status, err = s.inspect(ctx, known.Server, forAudit)
			}
			if err != nil {
				return fmt.Errorf("%w: server %s has not checked its copy: %w", events.ErrUnavailable, known.Server, err)
			}
			all[i] = status

			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return all, err
	}

	if loss, ever := s.store.Accepted(); ever && s.servers == 1 {
		text := fmt.Sprintf("lost records, which its operator accepted at %s (%s)", loss.At.Format(time.RFC3339), loss.What)
		all[0] = all[0].With(vitals.Damaged, text)
	}

	return all, nil
}

// compare keeps this server's marks up to date, and compares them with those of the others. It may wait long for a slow disk.
func (s *Server) compare(ctx context.Context) error {
	var comparison vitals.Comparison
	var removing sync.WaitGroup
	defer removing.Wait()

	started := time.Now()
	copying := s.store.HasAside()
	var mend damage.Record // zero unless this process completes it
	if copying {
		mend, _ = s.store.Mended()
	}

	for retry.Sleep(ctx, statusEvery) {
		shared := s.store.Shared()
		s.report(vitals.Shared, sharedText(shared))

		marks := s.marks()
		for stream, mark := range marks {
			if shared.Concern(stream) { // it counts messages that a server has given up at its restart
				mark.Index = 0
				marks[stream] = mark
			}
		}

		rotation := s.rotation()
		s.panel.change(func() {
			s.panel.own.Rotation = rotation
			s.panel.own.Marks = marks
			s.panel.own.Round++
			s.panel.own.Crashed = s.panel.own.Crashed && time.Since(started) < crashedFor
		})
		s.panel.set(vitals.Mended, mendedText(mend, copying))
		s.forgetRemoved()

		own, others := s.panel.read()
		comparison.Observe(own, others, time.Now())
		s.panel.change(func() {
			s.panel.own.Lacks = comparison.Lacks()
			s.panel.settled = comparison.Settled()
		})
		s.report(vitals.Differs, comparison.Problem(time.Now()))
		if stream, n := comparison.Lost(s.size()); stream != "" {
			s.condemn(ctx, damage.Findings{{File: stream, What: fmt.Sprintf("it lacks %d messages that the other servers have", n)}})
		}

		if copying && comparison.Complete(s.size()) {
			copying = false
			removing.Go(s.removeAside)
		}
	}

	return context.Cause(ctx)
}

func mendedText(mend damage.Record, copying bool) string {
	if !copying && time.Since(mend.At) >= mendedFor {
		return ""
	}

	return fmt.Sprintf("gave up a damaged copy for a new one at %s (%s); check its disk", mend.At.Format(time.RFC3339), mend.What)
}

func (s *Server) removeAside() {
	if err := s.store.RemoveAside(); err != nil {
		s.log.log.Error("broker_damaged_copy_kept", "err", err, "do", "delete the folder that err names: no erasure reaches it")
		return
	}

	s.log.log.Info("broker_store_mended", "server", s.Name())
}

// report shows a problem of this server, or its end if text is "".
func (s *Server) report(kind vitals.Kind, text string) {
	if s.panel.set(kind, text) && text != "" {
		s.log.log.Warn("broker_server_sick", "server", s.Name(), "problem", string(kind), "why", "it "+text, "do", "see the runbook")
	}
}

// forgetRemoved drops what a damaged server said before it was removed from the cluster.
func (s *Server) forgetRemoved() {
	members, err := s.knownMembers()
	if err != nil {
		return
	}

	s.panel.change(func() {
		for name := range s.panel.heard {
			if findMember(members, name) < 0 {
				delete(s.panel.heard, name)
			}
		}
	})
}

// marks returns what this server has of each replicated stream, and notes how many replicas they have.
func (s *Server) marks() map[string]vitals.Mark {
	before := s.applied()
	info, err := s.ns.Jsz(&natsserver.JSzOptions{Streams: true, Config: true, RaftGroups: true})
	if err != nil {
		return nil
	}
	after := s.applied()

	marks := map[string]vitals.Mark{}
	replicas := 0
	for _, account := range info.AccountDetails {
		for _, stream := range account.Streams {
			if stream.Config == nil || stream.Config.Replicas <= 1 {
				continue
			}
			replicas = max(replicas, stream.Config.Replicas)

			mark := vitals.Mark{Group: stream.RaftGroup, Last: stream.State.LastSeq, Messages: stream.State.Msgs}
			if before[mark.Group] == after[mark.Group] {
				mark.Index = after[mark.Group]
			}
			if stream.Config.MaxAge > 0 {
				mark.First = stream.State.FirstSeq
			}
			marks[stream.Name] = mark
		}
	}
	s.replicas.Store(int64(replicas))

	return marks
}

// applied returns the positions of the Raft groups that have nothing left to apply.
func (s *Server) applied() map[string]uint64 {
	positions := map[string]uint64{}
	status := s.ns.Raftz(&natsserver.RaftzOptions{AccountFilter: nodesAccount})
	if status == nil {
		return positions
	}

	for name, group := range (*status)[nodesAccount] {
		if group.Applied == group.Committed && !group.CatchingUp && !group.Paused {
			positions[name] = group.Applied
		}
	}

	return positions
}
