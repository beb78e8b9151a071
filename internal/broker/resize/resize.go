// Package resize decides the steps that take a running cluster of embedded servers from three to five, or back.
//
// Nothing records how far a resize has come. Each step follows from the cluster as it is, so whoever asks again after an
// interruption gets the next one. The operator chooses the servers by running exactly those that are to stay.
//
// Naming the servers that leave while they still run would not work: NATS chooses which replicas it keeps, so each
// stream would have to be moved first. A new server takes its vote as soon as its start has been checked. Running
// without one until the resize would need a second mode, without a store, in every part of a server. Giving the vote
// back after a failed start is unsafe, because a kill could leave it, and NATS ignores a removed server for five
// minutes.
package resize

import (
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// A Cluster is what a server has found out about its cluster.
type Cluster struct {
	Servers []Server // all that have a vote
	Streams []Stream // in the order in which they are scaled
}

// A Server is a voter of the cluster.
type Server struct {
	Name   string
	Online bool
	Unfit  string // why it should not be copied or relied on now, or ""
	Behind bool   // its store lacks messages that another has
}

// A Stream is a stream as its leader describes it.
type Stream struct {
	Name     string
	Replicas int  // how many it is set to have
	Current  int  // how many keep up
	Scaling  bool // NATS is still adding or dropping replicas

	Hosts []string // the ServerIDs of the servers that have a replica, online or not
}

// Action is the kind of a step.
type Action int

// The actions.
const (
	Done   Action = iota // the cluster has the wanted size
	Wait                 // ask again
	Scale                // set the replicas of the stream Target
	Remove               // take the vote from the server Target
)

// A Step is the next thing to do.
type Step struct {
	Action Action
	Target string
	Text   string // for people
}

// Check refuses to give the cluster so many servers, unless exactly so many are online and they are a majority.
func (c Cluster) Check(want int) error {
	online, offline := c.names()
	switch {
	case len(c.Servers) == 1:
		return errcode.New(errcode.TooFewServers, "a single server cannot grow; set up three, and restore its backup there")
	case len(online) <= len(c.Servers)/2:
		return errcode.New(errcode.NoQuorum, "only %d of %d servers are online, and a resize needs a majority; start some of %s",
			len(online), len(c.Servers), list(offline))
	case len(online) < want && len(c.Servers) >= want:
		return errcode.New(errcode.TooFewServers, "%d servers must be online, and %d are; start the missing ones (offline: %s), and repeat the command", want, len(online), list(offline))
	case len(online) < want:
		return errcode.New(errcode.TooFewServers, "%d servers must be online, and only %s are; write the files of new ones with "+
			"`tenure init DIR --add ID=HOST --replica`, and start them. One that was removed can take five minutes to get its vote back", want, list(online))
	case len(online) > want:
		return errcode.New(errcode.ServerOnline, "%s are online, and %d are to stay; first stop the %d that you want to remove",
			list(online), want, len(online)-want)
	}

	return nil
}

// Next returns the next step towards a cluster of so many servers, or the refusal to take one.
//
// The offline servers go first. Otherwise NATS would choose which replicas to drop, and would wait for ever for a reader
// that was left on a stopped server. Then it scales one stream at a time, so that only one is being copied.
func (c Cluster) Next(want int) (Step, error) {
	if err := c.Check(want); err != nil {
		return Step{}, err
	}
	if i := slices.IndexFunc(c.Streams, func(s Stream) bool { return s.Replicas == 1 }); i >= 0 {
		return Step{}, errcode.New(errcode.TooFewServers, "%s has a single copy, which this command does not scale; see log_has_few_copies in a server's log", c.Streams[i].Name)
	}

	if _, offline := c.names(); len(offline) > 0 {
		return c.change(Step{Remove, offline[0], "server " + offline[0] + " leaves the cluster"}), nil
	}

	for _, s := range c.Streams {
		switch {
		case s.Replicas != want:
			return c.change(Step{Scale, s.Name, fmt.Sprintf("%s goes from %d replicas to %d", s.Name, s.Replicas, want)}), nil
		case s.Scaling:
			return waitFor("%s to have %d replicas", s.Name, want), nil
		}
	}

	return c.finish(want), nil
}

// change returns the step, unless a server that stays is unfit. A damaged copy would be copied, or be one of fewer.
func (c Cluster) change(step Step) Step {
	for _, s := range c.Servers {
		if s.Online && s.Unfit != "" {
			return waitFor("server %s, which %s", s.Name, s.Unfit)
		}
	}

	return step
}

// finish ends the resize once the fleet would survive as many losses as its new size promises.
func (c Cluster) finish(want int) Step {
	if i := slices.IndexFunc(c.Streams, func(s Stream) bool { return s.Current < want }); i >= 0 {
		return waitFor("all replicas of %s to be current", c.Streams[i].Name)
	}
	if i := slices.IndexFunc(c.Servers, func(s Server) bool { return s.Behind }); i >= 0 {
		return waitFor("server %s to catch up", c.Servers[i].Name)
	}

	online, _ := c.names()

	return Step{Action: Done, Text: "the event log is on " + list(online)}
}

// Outcome says what all steps together would do.
func (c Cluster) Outcome() string {
	online, offline := c.names()
	text := "keep the event log on " + list(online)
	if len(offline) > 0 {
		text += ", and remove " + list(offline) + " from the cluster"
	}

	return text
}

func waitFor(format string, args ...any) Step {
	return Step{Action: Wait, Text: "waiting for " + fmt.Sprintf(format, args...)}
}

func (c Cluster) names() (online, offline []string) {
	for _, s := range c.Servers {
		if s.Online {
			online = append(online, s.Name)
		} else {
			offline = append(offline, s.Name)
		}
	}

	return online, offline
}

func list(names []string) string { return strings.Join(slices.Sorted(slices.Values(names)), ", ") }
