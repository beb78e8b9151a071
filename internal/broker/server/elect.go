package server

import (
	"context"
	"encoding/json"
	"errors"
	"math/rand/v2"
	"sync"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/election"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	helloSubject = "tenure.server.hello" // in the system account
	// hellosWaiting is some minutes of them. More are lost, and the next ones say the same.
	hellosWaiting = 4096
	// A timer that is held starts anew with up to twice this time. That lets all routes come back before it fires.
	holdFor = 5 * time.Second
)

// AllowCampaigns lets the server call elections early, whenever allowed returns true. That is safe only once no client of the
// log counts on an election to take four seconds. allowed must not block.
func (s *Server) AllowCampaigns(allowed func() bool) { s.mayCampaign.Store(&allowed) }

// An elector carries out the decisions of package election, and reports a link that comes and goes.
type elector struct {
	s      *Server
	nc     *nats.Conn
	watch  election.Watch
	link   vitals.Link
	looked time.Time
	blind  bool // NATS has changed, and keeps its own timers
}

// startElector runs an elector until stop. It must last as long as the server, and not only as its node's loops: those begin once
// there are leaders, and the others would depose a leader whose hellos have ended.
func (s *Server) startElector(ctx context.Context) (stop func(), _ error) {
	nc, err := s.connectAsSystem(nats.NoEcho(), reconnecting)
	if err != nil {
		return nil, err
	}
	hellos := make(chan *nats.Msg, hellosWaiting)
	if _, err := nc.ChanSubscribe(helloSubject, hellos); err != nil {
		nc.Close()
		return nil, err
	}

	e := &elector{s: s, nc: nc, watch: election.Watch{Self: broker.ServerID(s.Name())}}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var running sync.WaitGroup
	running.Go(func() { e.run(ctx, hellos) })
	running.Go(func() { // apart, because a look waits for Raft's locks, and so for the disk
		for retry.Sleep(ctx, election.HelloEvery) {
			e.sayHello(nil)
		}
	})

	return func() {
		cancel()
		running.Wait()
		nc.Close()
	}, nil
}

// reconnecting outlasts a freeze of this process, after which the server may drop a connection as too slow.
func reconnecting(o *nats.Options) error {
	o.AllowReconnect = true
	o.RetryOnFailedConnect = true
	o.MaxReconnect = -1
	o.ReconnectBufSize = -1
	o.ReconnectWait = election.Round
	o.AsyncErrorCB = func(*nats.Conn, *nats.Subscription, error) {} // the default prints

	return nil
}

func (e *elector) sayHello(orphans map[string]election.Claim) {
	if raw, err := json.Marshal(election.Hello{Server: e.watch.Self, Run: e.s.ns.ID(), Orphans: orphans}); err == nil {
		_ = e.nc.Publish(helloSubject, raw) // the next one follows
	}
}

func (e *elector) run(ctx context.Context, hellos <-chan *nats.Msg) {
	round := time.NewTimer(election.Round)
	defer round.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-round.C:
			e.hear(hellos)
			e.look(true)
			e.s.report(vitals.Flapping, e.link.Observe(e.watch.HearsAny(), time.Now()))
			round.Reset(election.Round)
		case m := <-hellos:
			claimed := e.take(m)
			if e.hear(hellos) || claimed {
				e.look(false)
			}
		}
	}
}

// hear takes the hellos that wait, so that no look rests on a claim that is withdrawn. It reports whether one had a claim.
func (e *elector) hear(hellos <-chan *nats.Msg) (claimed bool) {
	for range len(hellos) {
		claimed = e.take(<-hellos) || claimed
	}

	return claimed
}

func (e *elector) take(m *nats.Msg) (claimed bool) {
	var hello election.Hello
	if json.Unmarshal(m.Data, &hello) != nil {
		return false
	}
	e.watch.Hear(hello)

	return len(hello.Orphans) > 0
}

func (e *elector) look(newRound bool) {
	view := election.View{NewRound: newRound, Thawed: !e.looked.IsZero() && time.Since(e.looked) > election.AwayAfter}
	defer func() { e.looked = time.Now() }()
	if allowed := e.s.mayCampaign.Load(); allowed != nil {
		view.Stands = (*allowed)() && e.s.Unfit(e.s.Name()) == ""
	}

	var nodes map[string]natsserver.RaftNode
	var failed error
	if !e.blind {
		nodes, failed = raftGroups(e.s.ns)
	}
	for name, n := range nodes {
		g := election.Group{Name: name, Term: n.Term(), Leader: n.GroupLeader(), Members: n.VotingPeerNames(), Quorum: n.QuorumNeeded(), WasLed: n.HadPreviousLeader()}
		g.Index, _, _ = n.Progress()
		view.Groups = append(view.Groups, g)
	}

	routes, err := e.s.ns.Routez(nil) // last, since the groups may have taken long
	if err != nil {
		return
	}
	view.Links = linksOf(routes)

	if err := errors.Join(failed, e.carryOut(e.watch.Look(view), nodes)); err != nil {
		e.blind = true
		e.s.log.log.Warn("broker_elections_slow", "err", err, "do", "use a release's build; until then, an election takes 4 to 9 seconds")
	}
}

func linksOf(routes *natsserver.Routez) map[string]election.Link {
	links := map[string]election.Link{}
	for _, route := range routes.Routes {
		id := broker.ServerID(route.RemoteName)
		links[id] = election.Link{Run: route.RemoteID, Received: links[id].Received + route.InMsgs}
	}

	return links
}

func (e *elector) carryOut(plan election.Plan, nodes map[string]natsserver.RaftNode) (err error) {
	if plan.Tell != nil {
		e.sayHello(plan.Tell)
	}
	for _, g := range plan.Campaign {
		err = errors.Join(err, setElectionTimer(nodes[g.Name], g.Term, 0))
	}
	for _, g := range plan.Hold {
		err = errors.Join(err, setElectionTimer(nodes[g.Name], g.Term, holdFor+rand.N(holdFor)))
	}

	if len(plan.Campaign) > 0 {
		e.s.log.log.Info("broker_election_called", "server", e.s.Name(), "groups", len(plan.Campaign))
	}
	if plan.Won > 0 {
		e.s.log.log.Info("broker_election_won", "server", e.s.Name(), "groups", plan.Won)
	}

	return err
}
