package slack

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	socketsTick = time.Second
	standbys    = 2
)

// Sockets keeps this node's connections in Socket Mode. Slack gives each event to any one of an app's connections, and
// any node can store mail, so they need no lease (docs/design/channels.md).
type Sockets struct {
	Events  *Events
	Self    events.Incarnation
	Company func() (company.Company, bool)
	// Ready reports whether this node can store mail, and has the newest company. Otherwise it would take events from
	// the nodes that can.
	Ready func() bool
	Nodes func() ([]string, error) // the ids of those that are alive
	Held  func() []string
	Send  func(context.Context, events.Mail) (uint64, error)
	Log   *slog.Logger
}

// Connects reports whether a node keeps a connection for a seat: its holder does, and two nodes that a hash picks. Slack
// allows ten.
func Connects(node, seat string, holds bool, nodes []string) bool {
	ahead, own := 0, events.DigestAll(seat, node)
	for _, other := range nodes {
		if events.DigestAll(seat, other) < own {
			ahead++
		}
	}
	return holds || ahead < standbys
}

type socketKey struct{ seat, appToken string }

// Run opens and closes connections as the company and the fleet change, until ctx ends.
func (s *Sockets) Run(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	open := map[socketKey]context.CancelFunc{}
	for retry.Sleep(ctx, socketsTick) {
		wanted, err := s.wanted(ctx, open)
		if err != nil {
			continue // an unknown fleet is not an empty one
		}
		for key, stop := range open {
			if !wanted[key] {
				stop()
				delete(open, key)
			}
		}
		for key := range wanted {
			if open[key] == nil {
				life, stop := context.WithCancel(ctx)
				open[key] = stop
				running.Go(func() {
					(&socket{Sockets: s, seat: key.seat, appToken: key.appToken, slow: make(chan struct{}, maxSlow)}).run(life)
				})
			}
		}
	}
	return nil
}

func (s *Sockets) wanted(ctx context.Context, open map[socketKey]context.CancelFunc) (map[socketKey]bool, error) {
	if !s.Ready() {
		return nil, nil
	}

	c, _ := s.Company()
	var apps []*company.Role
	for i := range c.Roles {
		if role := &c.Roles[i]; role.Slack != nil && role.Slack.AppToken != "" {
			apps = append(apps, role)
		}
	}
	if len(apps) == 0 {
		return nil, nil
	}
	nodes, err := s.Nodes()
	if err != nil {
		return nil, err
	}
	wanted, held := map[socketKey]bool{}, s.Held()
	for _, role := range apps {
		key := socketKey{role.Handle, role.Slack.AppToken}
		if Connects(s.Self.NodeID(), key.seat, slices.Contains(held, key.seat), nodes) {
			if open[key] != nil || s.has(ctx, key.appToken) && s.has(ctx, role.Slack.Token) {
				wanted[key] = true
			}
		}
	}
	return wanted, nil
}

// has reports whether this node has a secret. Only a seat's holder must.
func (s *Sockets) has(ctx context.Context, name string) bool {
	_, err := s.Events.API.Secret(ctx, name)
	return err == nil
}
