package broker

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// What the servers of an embedded cluster tell each other during a restore.
const (
	peerPresent = "present"
	peerDone    = "done" // it has seen the commit

	announceEvery = 100 * time.Millisecond
	leaveFor      = 20 * time.Second
)

var errPeersMissing = errors.New("not all servers took part; run `tenure backup restore --join` on the others, and check that they reach each other")

// restorePeers is a barrier for those servers. They begin together, and they leave together, because the last one
// could not learn of the commit without a quorum.
type restorePeers struct {
	servers int

	mu    sync.Mutex
	state string
	heard map[string]map[string]bool // names of servers, by state
}

// meetPeers announces this server until conn is closed.
func meetPeers(conn *Conn, cfg Config) (*restorePeers, error) {
	p := &restorePeers{servers: cfg.Servers, state: peerPresent, heard: map[string]map[string]bool{}}
	if p.servers == 0 {
		return p, nil
	}
	subject := cfg.Prefix + ".restore."
	for _, state := range []string{peerPresent, peerDone} {
		heard := map[string]bool{}
		p.heard[state] = heard
		if _, err := conn.nc.Subscribe(subject+state, func(m *nats.Msg) {
			p.mu.Lock()
			defer p.mu.Unlock()
			heard[string(m.Data)] = true
		}); err != nil {
			return nil, err
		}
	}
	conn.running.Go(func() {
		for {
			p.mu.Lock()
			state := p.state
			p.mu.Unlock()
			_ = conn.nc.Publish(subject+state, []byte(conn.nc.ConnectedServerName())) // repeated anyway
			select {
			case <-conn.closed:
				return
			case <-time.After(announceEvery):
			}
		}
	})
	return p, nil
}

// await announces a state, and waits until all servers have done so.
func (p *restorePeers) await(ctx context.Context, state string) error {
	for {
		p.mu.Lock()
		p.state = state
		all := len(p.heard[state]) >= p.servers
		p.mu.Unlock()
		if all {
			return nil
		}
		if !retry.Sleep(ctx, announceEvery) {
			return context.Cause(ctx)
		}
	}
}

// leave gives the others time to see the commit. The restore has succeeded whether they do or not.
func (p *restorePeers) leave(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, leaveFor)
	defer cancel()
	if p.servers > 0 && p.await(ctx, peerDone) == nil {
		retry.Sleep(ctx, 3*announceEvery) // for them to hear this server
	}
}
