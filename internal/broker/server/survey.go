package server

import (
	"context"
	"fmt"
	"slices"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// streamCopy is what one server stores of a stream.
type streamCopy struct {
	last      uint64
	replicas  int
	restoring bool // see broker.Restoring
}

// serverReport is what one server says of its own store.
type serverReport struct {
	joining bool // its store is empty, and it takes no part in elections yet
	streams map[string]streamCopy
	voters  []string // the ServerIDs of the cluster's members, as it knows them
}

// survey has the reports of the servers that answered, by name. It needs no leader, and does not take a leader's word:
// Raft calls a replica current while its store is still empty.
type survey map[string]serverReport

// survey asks this server and those that it has a route to.
func (s *Server) survey(ctx context.Context) (survey, error) {
	all := survey{}
	complete := func() bool { return len(all) > s.ns.NumRemotes() }
	if err := pingServers(ctx, s, "JSZ", []byte(`{"streams":true,"config":true}`), all.add, complete); err != nil {
		return nil, fmt.Errorf("ask the servers what they store: %w", err)
	}

	return all, context.Cause(ctx)
}

// add leaves out a server that cannot tell what it stores, such as one whose disk has failed.
func (v survey) add(reply natsserver.ServerAPIJszResponse) {
	if reply.Server == nil || reply.Data == nil {
		return
	}
	r := serverReport{joining: reply.Server.JetStreamEnabled() && slices.Contains(reply.Server.Tags, tagJoining), streams: map[string]streamCopy{}}
	for _, account := range reply.Data.AccountDetails {
		for _, s := range account.Streams {
			if s.Config != nil {
				r.streams[s.Name] = streamCopy{s.State.LastSeq, s.Config.Replicas, broker.Restoring(s.Config.Metadata)}
			}
		}
	}
	if meta := reply.Data.Meta; meta != nil {
		r.voters = append(r.voters, broker.ServerID(reply.Server.Name))
		for _, peer := range meta.Replicas {
			r.voters = append(r.voters, peer.Peer)
		}
	}

	if r.joining || !reply.Data.Disabled {
		v[reply.Server.Name] = r
	}
}

// goals returns, for each stream that has had a message, the longest copy. A busy stream's copies are never equal, so a
// server that is in an earlier survey counts with what it had then.
func (v survey) goals(earlier survey) map[string]streamCopy {
	goals := map[string]streamCopy{}
	for name, report := range v {
		for stream, c := range report.streams {
			if then, ok := earlier[name].streams[stream]; ok && then.last > 0 {
				c.last = min(c.last, then.last)
			}
			if c.last > goals[stream].last {
				goals[stream] = c
			}
		}
	}
	return goals
}

// behind returns the names of the servers that lack messages which another had in the earlier survey.
func (v survey) behind(earlier survey) (names []string) {
	goals := v.goals(earlier)
	for name, report := range v {
		for stream, goal := range goals {
			// If there are more servers than replicas, a server without the stream may not be meant to have it.
			if c, has := report.streams[stream]; c.last < goal.last && (has || goal.replicas >= len(v)) {
				names = append(names, name)
				break
			}
		}
	}
	slices.Sort(names)
	return names
}

// Behind returns the ServerIDs of the online servers whose stores lack messages that another server has.
func (s *Server) Behind(ctx context.Context) (ids []string, err error) {
	if s.systemSecret == "" {
		return nil, nil
	}
	first, err := s.survey(ctx)
	if err != nil {
		return nil, err
	}
	names := first.behind(nil)
	// A follower stores a message when it hears of the commit, which may be with the next heartbeat.
	for end := time.Now().Add(memberTimeout); len(names) > 0 && time.Now().Before(end) && retry.Sleep(ctx, askAgain); {
		now, err := s.survey(ctx)
		if err != nil {
			return nil, err
		}
		names = now.behind(first)
	}
	for _, name := range names {
		ids = append(ids, broker.ServerID(name))
	}
	return ids, context.Cause(ctx)
}
