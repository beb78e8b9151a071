package main

import (
	"context"
	"fmt"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"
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
