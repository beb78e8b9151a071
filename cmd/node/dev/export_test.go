package dev

import (
	"context"

	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
)

// CompanyWords is a company in a few words, and ASeat one of its seats to try things on.
var (
	CompanyWords = companyWords
	ASeat        = aSeat
)

// FleetEnviron is the environment of a fleet's nodes, and CompanyAt the company that a node runs.
var (
	FleetEnviron = fleetEnviron
	CompanyAt    = companyAt
)

// Hears returns what a fleet takes from these lines of a node's log: where the node serves, and how
// often it gave its seats back.
func Hears(lines ...string) (url string, returned int) {
	n := &member{url: make(chan string, 1), child: &child{quiet: make(chan struct{})}}
	r := &fleetRun{quiet: make(chan *child, maxChildren)}
	for _, line := range lines {
		r.hears(n, line)
	}
	select {
	case url = <-n.url:
	default:
	}
	return url, len(r.quiet)
}

// Hiding returns what --confine-hide makes of a single node's configuration, and of the node files of a fleet.
func Hiding(ctx context.Context, dir, hide string) (alone nodeconfig.Config, files []string, err error) {
	f := options{dataDir: dir, listen: "127.0.0.1:0", triggers: triggerOptions{hide: hide}}
	if alone, err = f.config(); err != nil {
		return alone, nil, err
	}

	plan, err := newFleetPlan(ctx, 3)
	if err != nil {
		return alone, nil, err
	}
	nodes, err := members(plan, fleetStart{dir: dir, listen: f.listen, ttlSeconds: fleetTTLSeconds, triggers: f.triggers})
	if err != nil {
		return alone, nil, err
	}
	for _, n := range nodes {
		files = append(files, n.text)
	}

	return alone, files, nil
}
