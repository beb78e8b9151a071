package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// leaders returns the server that leads each stream, or an error unless all replicas are current.
func (f fleet) leaders(ctx context.Context) (map[string]string, error) {
	conn, err := nats.Connect(f.urls("nats", natsPort))
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return nil, err
	}
	leaders := map[string]string{}
	streams := js.ListStreams(ctx)
	for s := range streams.Info() {
		if s.Cluster == nil || s.Cluster.Leader == "" {
			err = fmt.Errorf("%s has no leader", s.Config.Name)
			continue
		}
		for _, replica := range s.Cluster.Replicas {
			if !replica.Current {
				err = fmt.Errorf("%s lags on %s", s.Config.Name, replica.Name)
			}
		}
		leaders[s.Config.Name] = s.Cluster.Leader
	}
	if err != nil {
		return nil, err
	}
	return leaders, streams.Err()
}

// gather has the leaders of all streams step down in favour of one server.
func (f fleet) gather(ctx context.Context, on *machine) error {
	request := fmt.Appendf(nil, `{"placement":{"preferred":%q}}`, on.id)
	return poll.For(ctx, recovery, time.Second, func() error {
		conn, err := nats.Connect(f.urls("nats", natsPort))
		if err != nil {
			return err
		}
		defer conn.Close()
		ctx, cancel := context.WithTimeout(ctx, askWithin)
		defer cancel()
		leaders, err := f.leaders(ctx)
		for stream, leader := range leaders {
			if leader != on.id {
				_, refused := conn.RequestWithContext(ctx, "$JS.API.STREAM.LEADER.STEPDOWN."+stream, request)
				err = errors.Join(err, fmt.Errorf("%s is led by %s", stream, leader), refused)
			}
		}
		return err
	})
}
