package archtest_test

import (
	"path"
	"strings"
	"testing"
)

// violations holds, for every rule, files that break it once each and files
// beside them that do not.
var violations = map[string]struct {
	broken, fine map[string]string
}{
	"folders": {
		broken: map[string]string{"extras/a.go": "package extras"},
		fine:   map[string]string{"broker/deep/a.go": "package deep", "natstest/a.go": "package natstest", "root.go": "package tenure"},
	},
	"areas": {
		broken: map[string]string{
			"internal/extras/a.go":    "package extras",
			"internal/job/links/a.go": `package links; import "github.com/seat-tenure/tenure/internal/channel/hook"`,
			"internal/work/doc.go":    "// Package work is silent about its area.\npackage work",
		},
		fine: map[string]string{
			"internal/work/doc.go":         "// Package work is here.\n//\n// This area owns mail. Start reading at a.go.\npackage work",
			"internal/channel/hook/a.go":   `package hook; import "github.com/seat-tenure/tenure/internal/mail/links"`,
			"internal/job/links/a_test.go": `package links_test; import "github.com/seat-tenure/tenure/internal/channel/hook"`,
		},
	},
	"core": {
		broken: map[string]string{
			"projections/a.go": `package projections; import "github.com/seat-tenure/tenure/aggregates/job"`,
			"seat/a.go":        `package seat; import "github.com/seat-tenure/tenure/internal/config/runners"`,
			"broker/a.go":      `package broker; import "github.com/slack-go/slack"`,
		},
		fine: map[string]string{
			"commands/a.go":         `package commands; import ("fmt"; "github.com/seat-tenure/tenure/internal/config/company")`,
			"company/a.go":          `package company; import "github.com/seat-tenure/tenure/internal/config/runners"`,
			"broker/a.go":           `package broker; import "github.com/nats-io/nats.go"`,
			"projections/a_test.go": `package projections_test; import "github.com/seat-tenure/tenure/aggregates/job"`,
			"turn/a.go":             `package turn; import "github.com/seat-tenure/tenure/aggregates/job"`,
		},
	},
	"copies": {
		broken: map[string]string{
			"graph/a.go": `package graph; func f() { enc.SetEscapeHTML(false) }`,
			"graph/b.go": `package graph; var b = strings.ToValidUTF8(s[:9], "")`,
			"graph/c.go": `package graph; func f() { for range maxConflicts {} }`,
		},
		fine: map[string]string{
			"internal/support/plainjson/a.go": `package plainjson; func f() { enc.SetEscapeHTML(false) }`,
			"graph/a_test.go":                 `package graph_test; func f() { enc.SetEscapeHTML(false) }`,
			"graph/b.go":                      `package graph; func f() { for range n { g(s[:9], strings.ToValidUTF8(s, "")) } }`,
		},
	},
	"patterns": {
		broken: map[string]string{
			"graph/a.go": `package graph; import "regexp"; var a = regexp.MustCompile("a")`,
			"graph/b.go": `package graph; import "regexp"; var b = []rule{{regexp.MustCompile("b").MatchString}}`,
			"graph/c.go": `package graph; import "regexp"; func init() { c, _ = regexp.Compile("c") }`,
		},
		fine: map[string]string{
			"graph/a.go":      `package graph; import "regexp"; func f(s string) { regexp.MustCompile(s) }`,
			"graph/a_test.go": `package graph_test; import "regexp"; var a = regexp.MustCompile("a")`,
			"bench/a.go":      `package main; import "regexp"; var a = regexp.MustCompile("a")`,
		},
	},
	"channels": {
		broken: map[string]string{"internal/node/wire_briefing.go": `package process; import "github.com/seat-tenure/tenure/internal/channel/slack"`},
		fine:   map[string]string{"internal/node/wire_slack.go": `package process; import "github.com/seat-tenure/tenure/internal/channel/slack"`},
	},
	"core wiring": {
		broken: map[string]string{
			"internal/node/parts.go":        `package process; func (n *Node) f() { n.estate.Revised() }`,
			"internal/node/duties.go":       `package process; var d = withSandboxWaiter()`,
			"internal/agent/preflight/a.go": `package preflight; import "github.com/seat-tenure/tenure/internal/channel/slack"`,
		},
		fine: map[string]string{
			"internal/node/parts.go":      `package process; var theState = n.modules.parts()`,
			"internal/node/wire_slack.go": `package process; var s = slack.Route`,
		},
	},
	"modules": {
		broken: map[string]string{
			"process/wire_none.go":     `package process; func helper() {}`,
			"process/wire_two.go":      `package process; func a() module; func b() module`,
			"process/wire_unlisted.go": `package process; func (n *Node) wireUnlisted() module`,
			"process/stray.go":         `package process; func (n *Node) wireStray() module`,
		},
		fine: map[string]string{
			"process/wire_a.go":     `package process; func (n *Node) wireA() module; func helper() error`,
			"process/wire_b.go":     `package process; func (n *Node) wireB() (*b.Service, module)`,
			"internal/node/wire.go": `package process; func (n *Node) wire() modules { b, m := n.wireB(); return modules{m, n.wireA(b)} }`,
		},
	},
	"module needs": {
		broken: map[string]string{
			"internal/node/node.go": `package process; type Node struct { Given; shell *commands.Shell; notices *notify.Service }`,
			"process/wire_a.go":     `package process; import "github.com/seat-tenure/tenure/internal/turn"; func (n *Node) wireA(w *turn.Worker) module`,
			"process/wire_b.go":     `package process; func (n *Node) wireB() module { return module{loops: []task{n.exposed.estate.Run}} }`,
			"process/wire_c.go":     `package process; func (n *Node) wireC() module { c, n.Sandboxes = f(); return module{} }`,
		},
		fine: map[string]string{
			"internal/node/node.go":   `package process; type Node struct { Given; shell *commands.Shell }; func (n *Node) Estate() any { return n.exposed.estate }`,
			"internal/node/wire.go":   `package process; func (n *Node) wire() { n.exposed = exposed{} }`,
			"internal/node/worker.go": `package process; import "github.com/seat-tenure/tenure/internal/turn"; func (h workerHooks) addTo(w *turn.Worker)`,
			"process/wire_a.go":       `package process; type other struct{ notices int }; func (n *Node) wireA(m *memory.Memories) { m.Forgotten = n.f }`,
		},
	},
	"reading up": {
		broken: map[string]string{
			"internal/node/api.go": `package process; import "github.com/seat-tenure/tenure/graph"; var in = graph.Intake(deps)`,
			"process/wire_a.go":    `package process; import "github.com/seat-tenure/tenure/graph"; var d = graph.Deps{Views: a}`,
			"process/wire_b.go":    `package process; func (n *Node) f() { n.apiDeps().Posture() }`,
		},
		fine: map[string]string{
			"internal/node/api.go": `package process; import "github.com/seat-tenure/tenure/graph"; var d, e = graph.Deps{}, graph.New(n.apiDeps())`,
			"process/wire_a.go":    `package process; import "github.com/seat-tenure/tenure/graph"; var m = module{api: func(d *graph.Deps) {}}`,
		},
	},
	"runner kinds": {
		broken: map[string]string{
			"graph/a.go":  `package graph; var a = role.Runner.Echo`,
			"graph/b.go":  `package graph; var b = role.Runner.Model.Prompt != ""`,
			"graph/c.go":  `package graph; var c = "codex" == r.Agent.Name`,
			"graph/d.go":  `package graph; var d = len(r.Exec.Program) > 0`,
			"graph/e.go":  `package graph; var e = role.Runner.Traits().Name == "model"`,
			"graph/f.go":  `package graph; func f() { switch role.Runner.Agent.Name {} }`,
			"memory/a.go": `package memory; func a() { switch r.(type) { case turn.CLI: } }`,
			"turn/a.go":   `package turn; var _, a = r.(*Model)`,
		},
		fine: map[string]string{
			"internal/config/company/runner.go": `package company; var a = r.Model.Prompt != ""`,
			"graph/a.go":                        `package graph; var a, b, c = role.Runner.Traits().Model, role.Runner.Model.Prompt, x.(Model)`,
			"turn/a.go":                         `package turn; var _, a = r.(interface{ Rewords() bool })`,
		},
	},
	"borrowing": {
		broken: map[string]string{
			"process/a.go": `package process; import "github.com/seat-tenure/tenure/commands"; var c = commands.Claim{}`,
			"duty/a.go":    `package duty; import "github.com/seat-tenure/tenure/commands"; var c = &commands.Claim{}`,
		},
		fine: map[string]string{
			"internal/fleet/borrow/borrow.go": `package borrow; import "github.com/seat-tenure/tenure/commands"; var c = commands.Claim{}`,
			"duty/a.go":                       `package duty; import "github.com/seat-tenure/tenure/commands"; type claim func(commands.Claim)`,
		},
	},
	"stream lists": {
		broken: map[string]string{
			"audit/a.go": `package audit; var a = []events.Stream{events.StreamFleet, events.StreamWork}`,
			"audit/b.go": `package audit; var b = []string{string(events.StreamFleet), "DEAD"}`,
		},
		fine: map[string]string{"audit/c.go": `package audit; var c = []events.Stream{events.StreamFleet}`},
	},
	"tool levels": {
		broken: map[string]string{
			"tool/a.go": `package tool; var a = New("teleport")`,
			"turn/a.go": `package turn; import "github.com/seat-tenure/tenure/internal/agent/tool"; const n = "teleport"; var a = tool.New[int](n)`,
		},
		fine: map[string]string{"tool/b.go": `package tool; const n = "send"; var b = New(n)`},
	},
	"our imports": {
		broken: map[string]string{
			"events/a.go":           `package events; import "github.com/seat-tenure/tenure/aggregates/placement"`,
			"projections/a.go":      `package projections; import agg "github.com/seat-tenure/tenure/aggregates"`,
			"turn/a.go":             `package turn; import "github.com/seat-tenure/tenure/seat/sub"`,
			"graph/a.go":            `package graph; import "github.com/seat-tenure/tenure/internal/broker"`,
			"seat/a.go":             `package seat; import "github.com/seat-tenure/tenure/cmd/node"`,
			"seat/b.go":             `package seat; import "github.com/seat-tenure/tenure/internal/broker/natstest"`,
			"clock/a.go":            `package clock; import "github.com/seat-tenure/tenure/events"`,
			"sim/a.go":              `package sim; import "github.com/seat-tenure/tenure/cmd/node/dev"`,
			"graph/client/a.go":     `package client; import "github.com/seat-tenure/tenure/graph"`,
			"process/a.go":          `package process; import "github.com/seat-tenure/tenure/cmd/node"`,
			"badgerstore/sub/a.go":  `package sub; import "github.com/seat-tenure/tenure/internal/broker"`,
			"commands/tagged_on.go": "//go:build tagged\n\npackage commands; import _ \"github.com/seat-tenure/tenure/internal/fleet/seat\"",
		},
		fine: map[string]string{
			"broker/a.go":          `package broker; import ("github.com/seat-tenure/tenure/internal/lib/clock"; "github.com/seat-tenure/tenure/events")`,
			"broker/a_test.go":     `package broker_test; import "github.com/seat-tenure/tenure/commands"`,
			"broker/natstest/a.go": `package natstest; import "github.com/seat-tenure/tenure/internal/fleet/seat"`,
			"internal/cli/a.go":    `package cli; import "github.com/seat-tenure/tenure/internal/node"`,
			"internal/cli/b.go":    `package cli; import "github.com/seat-tenure/tenure/cmd/node/dev"`,
			"process/config/a.go":  `package config; import "github.com/seat-tenure/tenure/internal/config/strictyaml"`,
		},
	},
	"third party": {
		broken: map[string]string{
			"seat/a.go":        `package seat; import "github.com/nats-io/nats.go"`,
			"seat/a_test.go":   `package seat_test; import "github.com/nats-io/nats.go"`,
			"cmd/node/a.go":    `package main; import "github.com/nats-io/nats-server/v2/server"`,
			"projections/a.go": `package projections; import "github.com/dgraph-io/badger/v4"`,
			"events/a.go":      `package events; import "golang.org/x/sync/errgroup"`,
			"turn/a.go":        `package turn; import "github.com/acme/leftpad"`,
			"broker/a.go":      `package broker; import "pgregory.net/rapid"`,
		},
		fine: map[string]string{
			"broker/b.go":             `package broker; import "github.com/nats-io/nats.go/jetstream"`,
			"badgerstore/a.go":        `package badgerstore; import "github.com/dgraph-io/badger/v4"`,
			"cmd/node/a_test.go":      `package main; import "github.com/nats-io/nats.go"`,
			"events/a_test.go":        `package events_test; import "pgregory.net/rapid"`,
			"broker/brokertest/a.go":  `package brokertest; import "pgregory.net/rapid"`,
			"seat/b.go":               `package seat; import "golang.org/x/sync/errgroup"`,
			"graph/generated/exec.go": "// Code generated by github.com/99designs/gqlgen, DO NOT EDIT.\n\npackage generated; import \"github.com/acme/leftpad\"",
		},
	},
	"pure imports": {
		broken: map[string]string{
			"events/a.go":     `package events; import "context"`,
			"sagas/a.go":      `package sagas; import "log/slog"`,
			"placement/a.go":  `package placement; import dice "math/rand/v2"`,
			"aggregates/a.go": `package aggregates; import "os/exec"`,
		},
		fine: map[string]string{
			"events/a_test.go": `package events_test; import "os"`,
			"events/b.go":      `package events; import ("time"; "logger")`,
			"seat/a.go":        `package seat; import "context"`,
		},
	},
	"goroutines": {
		broken: map[string]string{
			"sagas/a.go":   `package sagas; func f() { go f() }`,
			"company/a.go": `package company; func f() { func() { go f() }() }`,
		},
		fine: map[string]string{
			"seat/a.go":       `package seat; func f() { go f() }`,
			"sagas/a_test.go": `package sagas_test; func f() { go f() }`,
		},
	},
	"clock": {
		broken: map[string]string{
			"aggregates/a.go": `package aggregates; import "time"; var t = time.Now()`,
			"audit/a.go":      `package audit; import "time"; var now = time.Now`,
			"placement/a.go":  `package placement; import clock "time"; func f() { <-clock.After(1) }`,
		},
		fine: map[string]string{
			"aggregates/b.go": `package aggregates; import "time"; func f(now time.Time) time.Duration { return now.Sub(now) }`,
			"commands/a.go":   `package commands; import "time"; var t = time.Now()`,
			"audit/b.go":      `package audit; import "acme/time2"; var t = time2.Now()`,
		},
	},
	"sleep": {
		broken: map[string]string{
			"seat/a_test.go": `package seat_test; import "time"; func f() { time.Sleep(1) }`,
			"seat/a.go":      `package seat; import "time"; func f() { time.Sleep(1) }`,
			"seat/b.go":      `package seat; import ("time"; "testing/synctest"); func f() { synctest.Test(nil, func(any) { time.Sleep(1) }) }`,
			"seat/b_test.go": `package seat_test; import ("time"; "testing/synctest"); func f() { synctest.Test(nil, func(any) {}); time.Sleep(1) }`,
		},
		fine: map[string]string{
			"seat/c_test.go": `package seat_test; import ("time"; "testing/synctest"); func f() { synctest.Test(nil, func(any) { time.Sleep(1) }) }`,
			"seat/d_test.go": `package seat_test; import ("time"; "pgregory.net/rapid"); func f() { rapid.SyncTest(nil, func(any) { time.Sleep(1) }) }`,
		},
	},
	"background": {
		broken: map[string]string{
			"seat/a.go":  `package seat; import "context"; var c = context.Background()`,
			"bench/a.go": `package bench; import std "context"; var c = std.TODO()`,
		},
		fine: map[string]string{
			"cmd/node/a.go":  `package main; import "context"; var c = context.Background()`,
			"seat/a_test.go": `package seat_test; import "context"; var c = context.Background()`,
			"seat/b.go":      `package seat; import "context"; var c = context.WithoutCancel`,
		},
	},
	"closed types": {
		broken: map[string]string{
			"turn/a.go":  `package turn; type Worker struct{ Send, Notify func() }`,
			"turn/b.go":  `package turn; type Worker struct{ extras }`,
			"graph/a.go": `package graph; type Deps struct{ Notify func() }`,
		},
		fine: map[string]string{
			"turn/a.go": `package turn; type Worker struct{ Hooks turnhooks.Hooks; notify func() }`,
			"seat/a.go": `package seat; type Deps struct{ Notify func() }`,
		},
	},
	"file size": {
		broken: map[string]string{
			"seat/long.go":     "package seat\n" + strings.Repeat("var _ int\n", maxLines),
			"web/src/long.tsx": strings.Repeat("f()\n", maxLines+1),
		},
		fine: map[string]string{
			"seat/full.go":  "package seat\n" + strings.Repeat("\n// Why.\nvar _ int\n", maxLines-1),
			"graph/exec.go": "// Code generated by gqlgen. DO NOT EDIT.\n\npackage graph\n" + strings.Repeat("var _ int\n", maxLines),
		},
	},
	"func size": {
		broken: map[string]string{"seat/a.go": "package seat\nfunc f() {" + strings.Repeat("if g(); ok {};", maxStatements/2+1) + "}"},
		fine: map[string]string{
			"seat/b.go":      "package seat\nfunc f() {" + strings.Repeat("\n\n// Why.\ng()", maxStatements) + "}",
			"seat/a_test.go": "package seat_test\nfunc f() {" + strings.Repeat("if g(); ok {};", maxStatements/2+1) + "}",
		},
	},
	"package docs": {
		broken: map[string]string{
			"seat/a.go":   "package seat",
			"turn/a.go":   "// Copyright Acme.\n\npackage turn",
			"memory/a.go": "// A package of things.\npackage memory",
		},
		fine: map[string]string{
			"cmd/node/a.go":          "// Tenure runs a node.\npackage main",
			"internal/broker/doc.go": "// Package broker speaks NATS.\npackage broker",
			"broker/a.go":            "package broker",
			"only/a_test.go":         "package only_test",
			"broker/b_test.go":       "package broker_test",
		},
	},
	"examples": {
		broken: map[string]string{"seat/a_test.go": "package seat_test\nfunc TestExample() {}"},
		fine: map[string]string{
			"broker/a_test.go":   "package broker_test\nfunc Example() {}",
			"turn/a.go":          "package turn",
			"sim/a_test.go":      "package sim_test",
			"cmd/node/a_test.go": "package main",
		},
	},
	"names": {
		broken: map[string]string{"broker/util/a.go": "package util", "types/a.go": "package types"},
		fine:   map[string]string{"broker/natstest/a.go": "package natstest"},
	},
	"assembly": {
		broken: map[string]string{
			"sim/a_test.go": `package sim_test; import "github.com/seat-tenure/tenure/internal/fleet/seat"; var _ = seat.New`,
			"cmd/node/a.go": `package main; import "github.com/seat-tenure/tenure/internal/fleet/duty"; var _ = duty.NewRunner`,
		},
		fine: map[string]string{
			"process/a.go":   `package process; import "github.com/seat-tenure/tenure/internal/turn"; var _ = turn.NewInboxes`,
			"seat/a_test.go": `package seat_test; import "github.com/seat-tenure/tenure/internal/fleet/seat"; var _ = seat.New`,
		},
	},
	"test package": {
		broken: map[string]string{"seat/a_test.go": "package seat"},
		fine: map[string]string{
			"seat/b_test.go":                     "package seat_test",
			"internal/fleet/seat/export_test.go": "package seat",
			"cmd/node/a_test.go":                 "package main",
			"seat/seattest/new.go":               "package seattest",
		},
	},
}

// TestArchitectureRulesCanFail feeds each rule synthetic files: it must object
// to each broken one, by name, and to no other.
func TestArchitectureRulesCanFail(t *testing.T) {
	for name, check := range checks {
		t.Run(strings.ReplaceAll(name, " ", "-"), func(t *testing.T) {
			samples := violations[name]
			if len(samples.broken) == 0 || len(samples.fine) == 0 {
				t.Fatalf("rule %q has no samples: nobody knows whether it can fail", name)
			}
			for file, source := range samples.broken {
				found := check(synthetic(t, map[string]string{file: source}))
				if len(found) != 1 || !strings.Contains(found[0], path.Dir(file)) {
					t.Errorf("%s:\n%s\ngot %q, want one objection that names it", file, head(source), found)
				}
			}
			if found := check(synthetic(t, samples.fine)); len(found) > 0 {
				t.Errorf("objects to files that are fine: %q", found)
			}
		})
	}
}

// synthetic builds a tree from sources in memory.
func synthetic(t *testing.T, sources map[string]string) tree {
	t.Helper()
	byFolder := map[string][]goFile{}
	var whole tree
	for name, source := range sources {
		whole.texts = append(whole.texts, newTextFile(name, source))
		if path.Ext(name) != ".go" {
			continue
		}
		file, err := parseFile(name, source)
		if err != nil {
			t.Fatal(err)
		}
		folder := strings.TrimPrefix(path.Dir(name), ".")
		byFolder[folder] = append(byFolder[folder], file)
	}
	for folder, files := range byFolder {
		whole.packages = append(whole.packages, goPackage{path: folder, files: files})
	}
	return whole
}

func head(source string) string { return source[:min(len(source), 200)] }
