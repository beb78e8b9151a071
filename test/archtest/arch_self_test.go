package archtest_test

import (
	"path"
	"strings"
	"testing"
)

// violations holds, for every rule, files that break it once each and files
// beside them that do not. An import path has ~ for the module.
var violations = map[string]struct {
	broken, fine map[string]string
}{
	"order": {
		broken: map[string]string{
			"extras/a.go":              "package extras",
			"internal/extras/a.go":     "package extras",
			"root.go":                  "package tenure",
			"events/a.go":              `package events; import "~/aggregates/placement"`,
			"internal/lib/clock/a.go":  `package clock; import "~/events"`,
			"internal/mail/links/a.go": `package links; import hooks "~/internal/channel/hook"`,
			"graph/client/a.go":        `package client; import "~/internal/node"`,
			"cmd/node/cli/a.go":        `package cli; import "~/test/sim"`,
			"cmd/node/cli/b.go":        `package cli; import "~/tools/collector"`,
			"internal/fleet/seat/a.go": `package seat; import "~/internal/broker/natstest"`,
			"commands/tagged_on.go":    "//go:build tagged\n\npackage commands; import _ \"~/internal/fleet/seat\"",
		},
		fine: map[string]string{
			"internal/broker/a.go":          `package broker; import ("~/internal/broker/damage"; "~/events"; "~/internal/lib/clock")`,
			"internal/broker/a_test.go":     `package broker_test; import "~/commands"`,
			"internal/broker/natstest/a.go": `package natstest; import "~/internal/fleet/seat"`,
			"cmd/node/cli/a.go":             `package cli; import ("~/examples"; "~/internal/node")`,
			"test/sim/a.go":                 `package sim; import "~/internal/node"`,
			"sdk/go/go.mod":                 "",
			"sdk/go/a.go":                   "package sdk",
		},
	},
	"folder docs": {
		broken: map[string]string{"internal/mail/links/a.go": "package links"},
		fine: map[string]string{
			"internal/agent/README.md":    "",
			"internal/agent/llm/a.go":     "package llm",
			"internal/agent/llm/sub/a.go": "package sub",
		},
	},
	"log client": {
		broken: map[string]string{
			"internal/broker/a.go": `package broker; import "~/internal/broker/server"`,
			"internal/broker/b.go": `package broker; import "~/internal/broker/bus"`,
			"internal/broker/c.go": `package broker; import "github.com/nats-io/nats-server/v2/server"`,
		},
		fine: map[string]string{
			"internal/broker/a.go":        `package broker; import "github.com/nats-io/nats-server/v2/server/archive"`,
			"internal/broker/a_test.go":   `package broker_test; import "~/internal/broker/server"`,
			"internal/broker/server/a.go": `package server; import ("~/internal/broker"; "github.com/nats-io/nats-server/v2/server")`,
		},
	},
	"core": {
		broken: map[string]string{
			"projections/a.go":         `package projections; import "~/aggregates/job"`,
			"internal/fleet/seat/a.go": `package seat; import "~/internal/agent/tool"`,
			"internal/broker/a.go":     `package broker; import "github.com/slack-go/slack"`,
		},
		fine: map[string]string{
			"commands/a.go":         `package commands; import ("fmt"; "~/internal/config/company")`,
			"internal/broker/a.go":  `package broker; import "github.com/nats-io/nats.go"`,
			"projections/a_test.go": `package projections_test; import "~/aggregates/job"`,
			"internal/turn/a.go":    `package turn; import "~/aggregates/job"`,
		},
	},
	"copies": {
		broken: map[string]string{
			"graph/a.go": `package graph; func f() { enc.SetEscapeHTML(false) }`,
			"graph/b.go": `package graph; var b = strings.ToValidUTF8(s[:9], "")`,
			"graph/c.go": `package graph; func f() { for range maxConflicts {} }`,
		},
		fine: map[string]string{
			"internal/lib/plainjson/a.go": `package plainjson; func f() { enc.SetEscapeHTML(false) }`,
			"graph/a_test.go":             `package graph_test; func f() { enc.SetEscapeHTML(false) }`,
			"graph/b.go":                  `package graph; func f() { for range n { g(s[:9], strings.ToValidUTF8(s, "")) } }`,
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
			"test/bench/a.go": `package main; import "regexp"; var a = regexp.MustCompile("a")`,
		},
	},
	"channels": {
		broken: map[string]string{"internal/node/wire_briefing.go": `package node; import "~/internal/channel/slack"`},
		fine:   map[string]string{"internal/node/wire_slack.go": `package node; import "~/internal/channel/slack"`},
	},
	"core wiring": {
		broken: map[string]string{
			"internal/node/parts.go":               `package node; func (n *Node) f() { n.estate.Revised() }`,
			"internal/node/duties.go":              `package node; var d = withSandboxWaiter()`,
			"internal/agent/runner/preflight/a.go": `package preflight; import "~/internal/channel/slack"`,
		},
		fine: map[string]string{
			"internal/node/parts.go":      `package node; var theState = n.modules.parts()`,
			"internal/node/wire_slack.go": `package node; var s = slack.Route`,
		},
	},
	"modules": {
		broken: map[string]string{
			"internal/node/wire_none.go":     `package node; func helper() {}`,
			"internal/node/wire_two.go":      `package node; func a() module; func b() module`,
			"internal/node/wire_unlisted.go": `package node; func (n *Node) wireUnlisted() module`,
			"internal/node/stray.go":         `package node; func (n *Node) wireStray() module`,
		},
		fine: map[string]string{
			"internal/node/wire_a.go": `package node; func (n *Node) wireA() module; func helper() error`,
			"internal/node/wire_b.go": `package node; func (n *Node) wireB() (*b.Service, module)`,
			"internal/node/wire.go":   `package node; func (n *Node) wire() modules { b, m := n.wireB(); return modules{m, n.wireA(b)} }`,
		},
	},
	"module needs": {
		broken: map[string]string{
			"internal/node/node.go":   `package node; type Node struct { Given; shell *commands.Shell; notices *notify.Service }`,
			"internal/node/wire_a.go": `package node; import "~/internal/turn"; func (n *Node) wireA(w *turn.Worker) module`,
			"internal/node/wire_b.go": `package node; func (n *Node) wireB() module { return module{loops: []task{n.exposed.estate.Run}} }`,
			"internal/node/wire_c.go": `package node; func (n *Node) wireC() module { c, n.Sandboxes = f(); return module{} }`,
		},
		fine: map[string]string{
			"internal/node/node.go":   `package node; type Node struct { Given; shell *commands.Shell }; func (n *Node) Estate() any { return n.exposed.estate }`,
			"internal/node/wire.go":   `package node; func (n *Node) wire() { n.exposed = exposed{} }`,
			"internal/node/worker.go": `package node; import "~/internal/turn"; func (h workerHooks) addTo(w *turn.Worker)`,
			"internal/node/wire_a.go": `package node; type other struct{ notices int }; func (n *Node) wireA(m *memory.Memories) { m.Forgotten = n.f }`,
		},
	},
	"reading up": {
		broken: map[string]string{
			"internal/node/api.go":    `package node; import "~/graph"; var in = graph.Intake(deps)`,
			"internal/node/wire_a.go": `package node; import "~/graph"; var d = graph.Deps{Views: a}`,
			"internal/node/wire_b.go": `package node; func (n *Node) f() { n.apiDeps().Posture() }`,
		},
		fine: map[string]string{
			"internal/node/api.go":    `package node; import "~/graph"; var d, e = graph.Deps{}, graph.New(n.apiDeps())`,
			"internal/node/wire_a.go": `package node; import "~/graph"; var m = module{api: func(d *graph.Deps) {}}`,
		},
	},
	"runner kinds": {
		broken: map[string]string{
			"graph/a.go":                       `package graph; var a = role.Runner.Echo`,
			"graph/b.go":                       `package graph; var b = role.Runner.Model.Prompt != ""`,
			"graph/c.go":                       `package graph; var c = "codex" == r.Agent.Name`,
			"graph/d.go":                       `package graph; var d = len(r.Exec.Program) > 0`,
			"graph/e.go":                       `package graph; var e = role.Runner.Traits().Name == "model"`,
			"graph/f.go":                       `package graph; func f() { switch role.Runner.Agent.Name {} }`,
			"internal/memory/a.go":             `package memory; func a() { switch r.(type) { case program.CLI: } }`,
			"internal/agent/runner/model/a.go": `package model; var _, a = r.(*Model)`,
		},
		fine: map[string]string{
			"internal/config/company/runner.go": `package company; var a = r.Model.Prompt != ""`,
			"graph/a.go":                        `package graph; var a, b, c = role.Runner.Traits().Model, role.Runner.Model.Prompt, x.(Model)`,
			"internal/turn/a.go":                `package turn; var _, a = r.Traits().UsesModel`,
		},
	},
	"turn imports": {
		broken: map[string]string{
			"internal/turn/a.go": `package turn; import "~/internal/agent/runner/model"`,
			"internal/turn/b.go": `package turn; import "~/internal/agent/runner/service"`,
		},
		fine: map[string]string{
			"internal/turn/a.go":      `package turn; import "~/internal/agent/runner"`,
			"internal/turn/a_test.go": `package turn_test; import "~/internal/agent/runner/program"`,
			"internal/node/a.go":      `package node; import "~/internal/agent/runner/program"`,
		},
	},
	"borrowing": {
		broken: map[string]string{
			"internal/node/a.go":       `package node; import "~/commands"; var c = commands.Claim{}`,
			"internal/fleet/duty/a.go": `package duty; import "~/commands"; var c = &commands.Claim{}`,
		},
		fine: map[string]string{
			"internal/fleet/borrow/borrow.go": `package borrow; import "~/commands"; var c = commands.Claim{}`,
			"internal/fleet/duty/a.go":        `package duty; import "~/commands"; type claim func(commands.Claim)`,
		},
	},
	"stream lists": {
		broken: map[string]string{
			"internal/history/audit/a.go": `package audit; var a = []events.Stream{events.StreamFleet, events.StreamWork}`,
			"internal/history/audit/b.go": `package audit; var b = []string{string(events.StreamFleet), "DEAD"}`,
		},
		fine: map[string]string{"internal/history/audit/c.go": `package audit; var c = []events.Stream{events.StreamFleet}`},
	},
	"tool levels": {
		broken: map[string]string{
			"internal/agent/tool/a.go": `package tool; var a = New("teleport")`,
			"internal/turn/a.go":       `package turn; import "~/internal/agent/tool"; const n = "teleport"; var a = tool.New[int](n)`,
		},
		fine: map[string]string{"internal/agent/tool/b.go": `package tool; const n = "send"; var b = New(n)`},
	},
	"third party": {
		broken: map[string]string{
			"internal/broker/blob/a.go":     `package blob; import "github.com/nats-io/nats.go"`,
			"internal/fleet/seat/a.go":      `package seat; import "github.com/nats-io/nats.go"`,
			"internal/fleet/seat/a_test.go": `package seat_test; import "github.com/nats-io/nats.go"`,
			"cmd/node/a.go":                 `package main; import "github.com/nats-io/nats-server/v2/server"`,
			"projections/a.go":              `package projections; import "github.com/dgraph-io/badger/v4"`,
			"events/a.go":                   `package events; import "golang.org/x/sync/errgroup"`,
			"internal/turn/a.go":            `package turn; import "github.com/acme/leftpad"`,
			"internal/broker/a.go":          `package broker; import "pgregory.net/rapid"`,
		},
		fine: map[string]string{
			"internal/broker/b.go":            `package broker; import "github.com/nats-io/nats.go/jetstream"`,
			"badgerstore/a.go":                `package badgerstore; import "github.com/dgraph-io/badger/v4"`,
			"test/e2e/a_test.go":              `package e2e_test; import "github.com/nats-io/nats.go"`,
			"events/a_test.go":                `package events_test; import "pgregory.net/rapid"`,
			"internal/broker/brokertest/a.go": `package brokertest; import "pgregory.net/rapid"`,
			"internal/fleet/seat/b.go":        `package seat; import "golang.org/x/sync/errgroup"`,
			"graph/generated/exec.go":         "// Code generated by github.com/99designs/gqlgen, DO NOT EDIT.\n\npackage generated; import \"github.com/acme/leftpad\"",
		},
	},
	"pure imports": {
		broken: map[string]string{
			"projections/knowledge/a.go": `package knowledge; import "~/internal/broker"`,
			"events/level/a.go":          `package level; import "github.com/google/uuid"`,
			"internal/mail/outcome/a.go": `package outcome; import "net/http"`,
			"events/a.go":                `package events; import "context"`,
			"sagas/a.go":                 `package sagas; import "log/slog"`,
			"aggregates/placement/a.go":  `package placement; import dice "math/rand/v2"`,
			"aggregates/a.go":            `package aggregates; import "os/exec"`,
		},
		fine: map[string]string{
			"events/a_test.go":         `package events_test; import "os"`,
			"events/b.go":              `package events; import ("time"; "logger")`,
			"internal/fleet/seat/a.go": `package seat; import "context"`,
		},
	},
	"goroutines": {
		broken: map[string]string{
			"sagas/a.go":                   `package sagas; func f() { go f() }`,
			"internal/config/company/a.go": `package company; func f() { func() { go f() }() }`,
		},
		fine: map[string]string{
			"internal/fleet/seat/a.go": `package seat; func f() { go f() }`,
			"sagas/a_test.go":          `package sagas_test; func f() { go f() }`,
		},
	},
	"clock": {
		broken: map[string]string{
			"aggregates/a.go":             `package aggregates; import "time"; var t = time.Now()`,
			"internal/history/audit/a.go": `package audit; import "time"; var now = time.Now`,
			"aggregates/placement/a.go":   `package placement; import clock "time"; func f() { <-clock.After(1) }`,
		},
		fine: map[string]string{
			"internal/config/secret/a.go": `package secret; import "time"; var t = time.Now()`,
			"aggregates/b.go":             `package aggregates; import "time"; func f(now time.Time) time.Duration { return now.Sub(now) }`,
			"commands/a.go":               `package commands; import "time"; var t = time.Now()`,
			"internal/history/audit/b.go": `package audit; import "acme/time2"; var t = time2.Now()`,
		},
	},
	"sleep": {
		broken: map[string]string{
			"internal/fleet/seat/a_test.go": `package seat_test; import "time"; func f() { time.Sleep(1) }`,
			"internal/fleet/seat/a.go":      `package seat; import "time"; func f() { time.Sleep(1) }`,
			"internal/fleet/seat/b.go":      `package seat; import ("time"; "testing/synctest"); func f() { synctest.Test(nil, func(any) { time.Sleep(1) }) }`,
			"internal/fleet/seat/b_test.go": `package seat_test; import ("time"; "testing/synctest"); func f() { synctest.Test(nil, func(any) {}); time.Sleep(1) }`,
		},
		fine: map[string]string{
			"internal/fleet/seat/c_test.go": `package seat_test; import ("time"; "testing/synctest"); func f() { synctest.Test(nil, func(any) { time.Sleep(1) }) }`,
			"internal/fleet/seat/d_test.go": `package seat_test; import ("time"; "pgregory.net/rapid"); func f() { rapid.SyncTest(nil, func(any) { time.Sleep(1) }) }`,
		},
	},
	"background": {
		broken: map[string]string{
			"cmd/node/setup/a.go":      `package setup; import "context"; var c = context.Background()`,
			"internal/fleet/seat/a.go": `package seat; import "context"; var c = context.Background()`,
			"test/bench/a.go":          `package bench; import std "context"; var c = std.TODO()`,
		},
		fine: map[string]string{
			"cmd/node/a.go":                 `package main; import "context"; var c = context.Background()`,
			"internal/fleet/seat/a_test.go": `package seat_test; import "context"; var c = context.Background()`,
			"internal/fleet/seat/b.go":      `package seat; import "context"; var c = context.WithoutCancel`,
		},
	},
	"file size": {
		broken: map[string]string{
			"internal/fleet/seat/long.go":           "package seat\n" + strings.Repeat("var _ int\n", maxLines),
			"internal/node/console/ui/src/long.tsx": strings.Repeat("f()\n", maxLines+1),
		},
		fine: map[string]string{
			"internal/fleet/seat/full.go": "package seat\n" + strings.Repeat("\n// Why.\nvar _ int\n", maxLines-1),
			"graph/exec.go":               "// Code generated by gqlgen. DO NOT EDIT.\n\npackage graph\n" + strings.Repeat("var _ int\n", maxLines),
		},
	},
	"func size": {
		broken: map[string]string{"internal/fleet/seat/a.go": "package seat\nfunc f() {" + strings.Repeat("if g(); ok {};", maxStatements/2+1) + "}"},
		fine: map[string]string{
			"internal/fleet/seat/b.go":      "package seat\nfunc f() {" + strings.Repeat("\n\n// Why.\ng()", maxStatements) + "}",
			"internal/fleet/seat/a_test.go": "package seat_test\nfunc f() {" + strings.Repeat("if g(); ok {};", maxStatements/2+1) + "}",
		},
	},
	"package docs": {
		broken: map[string]string{
			"test/e2e/a_test.go":       "package e2e_test",
			"internal/fleet/seat/a.go": "package seat",
			"internal/turn/a.go":       "// Copyright Acme.\n\npackage turn",
			"internal/memory/a.go":     "// A package of things.\npackage memory",
		},
		fine: map[string]string{
			"cmd/node/a.go":             "// Tenure runs a node.\npackage main",
			"internal/broker/doc.go":    "// Package broker speaks NATS.\npackage broker",
			"internal/broker/a.go":      "package broker",
			"test/chaos/a_test.go":      "// Package chaos_test breaks nodes.\npackage chaos_test",
			"internal/broker/b_test.go": "package broker_test",
		},
	},
	"examples": {
		broken: map[string]string{"internal/fleet/seat/a_test.go": "package seat_test\nfunc TestExample() {}"},
		fine: map[string]string{
			"internal/broker/a_test.go": "package broker_test\nfunc Example() {}",
			"internal/turn/a.go":        "package turn",
			"test/sim/a_test.go":        "package sim_test",
			"cmd/node/a_test.go":        "package main",
		},
	},
	"names": {
		broken: map[string]string{
			"internal/job/lib/a.go":     "package lib",
			"internal/broker/util/a.go": "package util", "types/a.go": "package types",
		},
		fine: map[string]string{
			"internal/lib/clock/a.go":       "package clock",
			"internal/broker/natstest/a.go": "package natstest",
		},
	},
	"assembly": {
		broken: map[string]string{
			"internal/node/admin/a.go": `package admin; import "~/internal/turn"; var _ = turn.NewInboxes`,
			"test/sim/a_test.go":       `package sim_test; import "~/internal/fleet/seat"; var _ = seat.New`,
			"cmd/node/a.go":            `package main; import "~/internal/fleet/duty"; var _ = duty.NewRunner`,
		},
		fine: map[string]string{
			"internal/node/a.go":            `package node; import "~/internal/turn"; var _ = turn.NewInboxes`,
			"internal/fleet/seat/a_test.go": `package seat_test; import "~/internal/fleet/seat"; var _ = seat.New`,
		},
	},
	"test package": {
		broken: map[string]string{
			"cmd/node/dev/a_test.go":        "package dev",
			"internal/fleet/seat/a_test.go": "package seat",
		},
		fine: map[string]string{
			"internal/fleet/seat/b_test.go":       "package seat_test",
			"internal/fleet/seat/export_test.go":  "package seat",
			"cmd/node/a_test.go":                  "package main",
			"internal/fleet/seat/seattest/new.go": "package seattest",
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

// synthetic builds a tree from samples.
func synthetic(t *testing.T, samples map[string]string) tree {
	t.Helper()

	sources := map[string]string{}
	for name, source := range samples {
		sources[name] = strings.ReplaceAll(source, `"~/`, `"`+module+"/")
	}

	return newTree(t, sources)
}

func head(source string) string { return source[:min(len(source), 200)] }
