package node_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
)

// sessionDesk is a frontDesk whose agent adds a letter to a file in each turn, and answers with the file.
type sessionDesk struct {
	*frontDesk
	seats string
}

func (sessionDesk) Traits() runner.Traits { return runner.Traits{} }

func (d sessionDesk) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	s := session.From(ctx)
	if s == nil {
		return d.frontDesk.Run(ctx, req, calls)
	}
	if err := s.Open(ctx, session.Site{Layout: session.Codex, Root: filepath.Join(d.seats, req.Seat)}); err != nil {
		return runner.Reply{}, err
	}
	file := filepath.Join(s.Dir(), "letters")
	letters, _ := os.ReadFile(file)
	os.WriteFile(file, append(letters, 'x'), 0o600)
	_, err := d.frontDesk.Run(ctx, req, calls)
	return runner.Reply{JSON: fmt.Appendf(nil, `"%sx"`, letters)}, err
}

func TestSessionsStayWhileTheirWorkIsOpen(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := &frontDesk{Fleet: seattest.New(t, 15*time.Second), t: t}
		tokens, _ := graph.ParseTokens("tokens", "ops:"+memoryToken+" admin")
		start := func(id string, doc []byte) {
			d.node = boot(t, d.Fleet, id, doc, func(g *node.Given) {
				agent := sessionDesk{d, t.TempDir()}
				g.SeatsDir, g.Config.Retention.Tick = agent.seats, 5*time.Second
				g.Runner, g.API.Tokens = func(company.Role) runner.Runner { return agent }, func() *graph.Tokens { return tokens }
			})
			d.Until(func() bool { return d.node.held() == 2 })
		}
		start("a", []byte(frontDeskColleagues+`  - handle: support
    runner: {agent: codex, prompt: Help., session: conversation}
    approve: [send]
    concurrency: 4
retention: {turns: 2h}
`))
		send := func(id, conversation, text, want string) {
			t.Helper()
			d.api(strings.TrimSuffix("POST /seats/support/mail?wait=1m&conversation="+conversation, "&conversation="), `{"text":"`+text+`"}`, `200 .*`+want, "Idempotency-Key", id)
		}
		ends := func(id, want string) {
			t.Helper()
			d.api("GET /seats/support/completions/"+id+"?follow=true&wait=1m", "", `200 .*`+want)
		}
		send("1", "idle", "hi", `"x"`)
		send("2", "idle", "hi", `"xx"`)
		send("3", "waits", "send", `job-`)
		send("4", "waits", "hi", `"xx"`)
		send("5", "", "ask ada", `job-`)
		d.Conn.StepClock(3 * time.Hour)
		d.Advance(20 * time.Second)
		d.node.twin.Kill()
		start("b", nil)

		send("6", "idle", "hi", `"x"`)
		send("7", "idle", "hi", `"xx"`)
		newest := d.graphql(`{memory(handle: "support", kinds: [EPISODE]) {edges {node {id}}}}`, `?"id":"([^"]+)"`)[1]
		d.graphql(fmt.Sprintf(`mutation {forgetMemory(handle: "support", id: %q, reason: "asked to") {__typename}}`, newest), "Accepted")
		send("8", "idle", "hi", `"x"`)

		job := func(id string) string {
			return d.api("GET /seats/support/completions/"+id, "", `200 .*"(job-[^"]+)"`)[1]
		}
		d.graphql(fmt.Sprintf(`mutation {approveJob(id: %q) {... on Refused {message}}}`, job("3")), `:{}`)
		ends("3", `"xxx"`)
		d.graphql(fmt.Sprintf(`mutation {answerJob(id: %q, text: "yes") {... on Refused {message}}}`, job("5")), `:{}`)
		ends("5", `"xx"`)
	})
}
