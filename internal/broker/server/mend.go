package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/internal/broker/damage"
	"github.com/seat-tenure/tenure/internal/broker/spool"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	// mendEvery is the least time between two mends of a store. A disk that fails sooner is not worth another copy.
	mendEvery = 24 * time.Hour
	// mendFor bounds the wait for the other servers. A supervisor then starts the node again.
	mendFor = 10 * time.Minute
	// sealFor bounds the seal at a stop. A store without one is only checked less closely.
	sealFor = 30 * time.Second
)

// ErrDamaged is what Start returns if its store is damaged, and only an operator can mend it.
var ErrDamaged = errors.New("this server's copy of the event log is damaged")

// checkStore returns once NATS may open the store, which it must not see damaged: it would cut bad records off, and
// forget them. crashed reports whether the store is one that had no clean stop.
func (c Config) checkStore(ctx context.Context) (crashed bool, _ error) {
	store := damage.Store(c.StoreDir)
	found, sealed, err := store.Check(ctx)
	if err != nil {
		return false, fmt.Errorf("check the event log's files: %w", err)
	}
	if len(found) == 0 {
		return !sealed && len(store.Streams()) > 0, store.Forget()
	}

	c.Log.Error("broker_store_damaged", "server", c.Name, "what", found.String(), "do", damagedDo)
	id := store.LossID(found)
	switch {
	case slices.Contains(strings.Split(c.AcceptDamage, ","), id), store.OnlyShared(found):
		c.Log.Warn("broker_damage_accepted", "what", found.String(), "do", "run `tenure audit`, and look for mail_gone in this log")
		return true, store.Accept(found, time.Now().UTC())
	case c.Cluster == nil:
		return false, fmt.Errorf("%w, and there is no other (%s). Restore a backup; or copy %s to a safe place, and give up the damaged records with --stream-accept-damage %s",
			ErrDamaged, found, c.StoreDir, id)
	case c.Cluster.Join != JoinWhenSafe:
		return false, fmt.Errorf("%w (%s); move %s aside", ErrDamaged, found, c.StoreDir)
	}

	return false, c.mend(ctx, found, sealed, id)
}

const damagedDo = "check this machine's disk. A server of a cluster copies the event log anew if the others have all of it"

// mend leaves the store empty, so that the server copies it from the others. Until that is safe, the server is a scout:
// it keeps its files, has no vote, and tells the others why.
func (c Config) mend(ctx context.Context, found damage.Findings, sealed bool, lossID string) error {
	store := damage.Store(c.StoreDir)
	c.Listen = "" // it has nothing to serve
	scout, err := c.start(ctx, true)
	if err != nil {
		return err
	}
	defer scout.Shutdown()

	scout.panel.set(vitals.Damaged, damagedText(found))
	talking, stop := context.WithCancel(ctx)
	var talk errgroup.Group
	talk.Go(func() error { return scout.talk(talking) })
	defer func() {
		stop()
		_ = talk.Wait() // without it, awaitCopies hears nobody and says so
	}()

	orAccept := fmt.Sprintf("If every server is damaged, copy %s to a safe place, and give up the damaged records with --stream-accept-damage %s", c.StoreDir, lossID)
	if err := worthMending(store, sealed, time.Now()); err != nil {
		retry.Sleep(ctx, 3*statusEvery) // for the others to hear of it
		return fmt.Errorf("%w (%s), and stays untouched: %w. %s", ErrDamaged, found, err, orAccept)
	}
	if err := scout.awaitCopies(ctx, store.Streams(), orAccept); err != nil {
		return fmt.Errorf("%s (%s), and stays untouched: %w. %s", ErrDamaged.Error(), found, err, orAccept) // not ErrDamaged, since a restart may help
	}

	if err := store.SetAside(damage.Record{At: time.Now().UTC(), What: found.String()}); err != nil {
		return fmt.Errorf("set the damaged event log aside: %w", err)
	}
	c.Log.Warn("broker_store_set_aside", "server", c.Name, "do", "stop no other server until `tenure server ls` shows this one as current")

	return nil
}

func damagedText(found damage.Findings) string {
	return fmt.Sprintf("has a damaged copy (%s)", found)
}

// worthMending returns why this disk should not get a new copy.
func worthMending(store damage.Store, sealed bool, now time.Time) error {
	interrupted := store.HasAside() && !sealed // a loss of power can leave gaps in a copy that is under way
	if last, ever := store.Mended(); ever && now.Sub(last.At) < mendEvery && !interrupted {
		return fmt.Errorf("it was copied anew at %s already. Replace the disk, and start the node with an empty data directory; or, to copy it to this disk once more, delete %s",
			last.At.Format(time.RFC3339), store.MendedFile())
	}

	free, err := spool.Free(string(store))
	if err != nil {
		return err
	}
	if needed := 2 * store.Size(); free < uint64(needed) { // the server uses only three quarters of what is free
		return fmt.Errorf("a new copy needs %d MB beside it, and the disk has %d MB. Make room, and start the node again", needed>>20+1, free>>20)
	}

	return nil
}

// awaitCopies returns once other servers have all of these streams, and have found their own files whole: a server that
// catches up is not told of a record that its leader cannot read. otherwise is the operator's last resort.
func (s *Server) awaitCopies(ctx context.Context, streams []string, otherwise string) error {
	ctx, cancel := context.WithTimeout(ctx, mendFor)
	defer cancel()

	var earlier survey
	var why error
	whole := map[string]bool{}
	told := time.Now().Add(3 * statusEvery) // by then the others have been heard

	for retry.Sleep(ctx, joinPoll) {
		now, err := s.survey(ctx)
		if err != nil {
			return errors.Join(why, err)
		}

		s.replicas.Store(int64(now.replicas()))
		why = cmp.Or(now.mayMend(earlier, streams, s.size()), s.requireAlike())
		earlier = now
		unscanned := slices.DeleteFunc(now.members(), func(name string) bool { return whole[name] })
		if why == nil && len(unscanned) == 0 {
			return nil
		}
		if why == nil {
			why = s.requireWhole(ctx, unscanned[0])
			whole[unscanned[0]] = why == nil
		}

		if why != nil && time.Now().After(told) {
			s.log.log.Error("broker_mend_waits", "server", s.Name(), "why", why, "do", "what why says; until then, the damaged copy stays untouched and out of the cluster. "+otherwise)
			told = time.Now().Add(time.Minute)
		}
	}

	return errors.Join(why, context.Cause(ctx))
}

// requireAlike fails if one of the other servers has fewer messages than another.
func (s *Server) requireAlike() error {
	_, others := s.panel.read()
	for _, o := range others {
		if o.Lacks != "" {
			return fmt.Errorf("server %s has fewer messages in %s than another, so it may be damaged too; %s", o.Server, o.Lacks, majorityLostDo)
		}
	}

	return nil
}

func (s *Server) requireWhole(ctx context.Context, name string) error {
	status, err := s.inspect(ctx, name, forCopy)
	switch {
	case errors.Is(err, errNoStatus):
		return fmt.Errorf("server %s has not checked its own copy: %w", name, err)
	case err != nil:
		return fmt.Errorf("server %s: %w", name, err)
	case status.Has(vitals.Damaged):
		return fmt.Errorf("server %s is damaged too; %s", name, majorityLostDo)
	}

	return nil
}

// compactRaftLogs has an empty server copy what the streams have now. Otherwise it would replay their last minutes, and
// store again what an erasure has just removed. NATS snapshots a stream only between two entries, so this waits for such
// a moment. A stream that is too busy for one soon gets a snapshot anyway.
func (s *Server) compactRaftLogs(ctx context.Context) {
	const tries, pause = 20, 10 * time.Millisecond

	for stream, mark := range s.marks() {
		for range tries {
			if s.applied()[mark.Group] > 0 {
				_ = s.ns.JetStreamSnapshotStream(nodesAccount, stream) // it fails if nothing is new
				break
			}
			retry.Sleep(ctx, pause)
		}
	}
}

const majorityLostDo = `see "Two servers are lost" in the manual's page on restoring a fleet`

// members returns the names of the servers that take part with a store.
func (v survey) members() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(v)), func(name string) bool { return v[name].joining })
}

// mayMend decides whether the scout that made the survey may give up its copy of these streams. It demands more than
// mayJoin, which would let it found a new fleet, and knows nothing of a stream that only the scout has.
func (v survey) mayMend(earlier survey, streams []string, servers int) error {
	members := v.members()
	if out := len(v) - len(members); servers-out <= servers/2 {
		return fmt.Errorf("%d of the %d servers are damaged or empty; %s", out, servers, majorityLostDo)
	}
	if len(members) <= servers/2 {
		return fmt.Errorf("it needs %d other servers, and %d answer; start the others", servers/2+1, len(members))
	}

	for _, stream := range streams {
		lacks := func(name string) bool {
			_, has := v[name].streams[stream]
			return !has
		}
		having := slices.DeleteFunc(slices.Clone(members), lacks)
		replicas := 0 // during a resize, some streams have three and some five
		for _, name := range having {
			replicas = max(replicas, v[name].streams[stream].replicas)
		}
		if needed := max(3, replicas)/2 + 1; len(having) < needed {
			return fmt.Errorf("%d other servers must have %s, and it is on [%s]; if that lasts, restore a backup", needed, stream, strings.Join(having, ", "))
		}
	}

	if v.mayJoin(earlier, servers) != nil {
		behind := slices.DeleteFunc(v.behind(earlier), func(name string) bool { return v[name].joining })
		return fmt.Errorf("another server is still catching up (%s); wait for it", strings.Join(behind, ", "))
	}

	return nil
}

// seal notes the files of the stopped server, unless a write has failed and may have left them torn.
func (s *Server) seal(ctx context.Context) {
	if s.StoreStopped() {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, sealFor)
	defer cancel()
	if err := s.store.Seal(ctx); err != nil {
		s.log.log.Info("broker_store_not_sealed", "err", err)
	}
}
