package turn_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/turn"
)

// notary is a seat with an archive. It notes attestations in the diary, and the first conclusion gets no answer.
type notary struct {
	verdicts
	diary     *diary
	fails     []error // the first attestations
	meanwhile func()
	asked     bool
	concluded events.CallOutcome
}

func (n *notary) Begin(*turn.Turn) turn.JobAttempt         { return n }
func (*notary) Commit(context.Context, turn.TurnEnd) error { return nil }
func (*notary) Approval() events.Approval                  { return events.Approval{} }

func (n *notary) Attest(context.Context, string, int, string, rules.Verdict) error {
	if n.meanwhile != nil {
		n.meanwhile()
	}
	if len(n.fails) > 0 {
		err := n.fails[0]
		n.fails = n.fails[1:]
		return err
	}
	n.diary.said = append(n.diary.said, "attested")
	return nil
}

func (n *notary) Conclude(_ context.Context, _ string, _ int, outcome events.CallOutcome) error {
	if !n.asked {
		n.asked = true
		return events.ErrUnavailable
	}
	n.concluded += outcome
	return nil
}

// tools returns those of the diary. The newest revision asks for no approval of order, whatever the one in the verdict did.
func (n *notary) tools(ctx context.Context, seat string) []tool.Tool {
	tools := n.diary.tools(ctx, seat)
	ask := tool.OfServer(tools[0], func(context.Context, json.RawMessage) (json.RawMessage, error) {
		return nil, errors.New("approval required")
	})
	tools[0] = tool.Suspending(tools[0], func(json.RawMessage) bool { return false }, ask)
	return tools
}

// order returns the first word of each entry of the diary.
func (n *notary) order() string {
	var words []string
	for _, said := range n.diary.said {
		words = append(words, strings.Fields(said)[0])
	}
	return strings.Join(words, " ")
}

// TestCallsAreAttestedFirst proves that no call leaves before its attestation is acknowledged, and that one which stops
// after it is concluded as refused.
func TestCallsAreAttestedFirst(t *testing.T) {
	archived := rules.Verdict{Archive: &company.ArchiveSpec{}}
	approved := rules.Verdict{Archive: archived.Archive, Approved: true}
	silent := []error{events.ErrUnknown, events.ErrUnavailable}
	full := errors.New("no room")

	for name, c := range map[string]struct {
		tool      string
		verdict   rules.Verdict
		fails     []error
		rowFails  error
		lost      bool // while the call is attested
		want      string
		concluded events.CallOutcome
		reads     string // the agent
	}{
		"without an archive": {tool: "order", want: "record call made"},
		"made":               {tool: "order", verdict: archived, want: "attested record call made", concluded: events.CallMade},
		"failed":             {tool: "fail", verdict: archived, want: "attested record call failed", concluded: events.CallFailed},
		"unanswered":         {tool: "vanish", verdict: archived, want: "attested record call unknown"},
		"denied":             {tool: "order", verdict: rules.Verdict{Archive: archived.Archive, Then: company.Deny}, reads: "refused"},
		"its revision asks":  {tool: "order", verdict: rules.Verdict{Archive: archived.Archive, Waits: true}, reads: "approval required"},
		"reads":              {tool: "stock", verdict: archived, want: "call"},
		"reads, approved":    {tool: "stock", verdict: approved, want: "attested call", concluded: events.CallMade},
		"the log is silent":  {tool: "order", verdict: archived, fails: silent, want: "attested record call made", concluded: events.CallMade},
		"silent, approved":   {tool: "stock", verdict: approved, fails: silent, reads: "not been made yet"},
		"the log refuses":    {tool: "order", verdict: archived, fails: []error{full}, concluded: events.CallRefused, reads: "was not made"},
		"the memory refuses": {tool: "order", verdict: archived, rowFails: full, want: "attested record", concluded: events.CallRefused},
		"the seat moves":     {tool: "order", verdict: archived, lost: true, want: "attested", concluded: events.CallRefused, reads: "moved"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := &agent{}
				read := make(chan string, 9)
				a.set(func(ctx context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
					_, err := calls.Call(ctx, "1", c.tool, json.RawMessage(`{}`))
					read <- fmt.Sprint(err)
					return runner.Reply{JSON: json.RawMessage(`{}`)}, nil
				})

				f := fleetOf(t)
				n := &notary{verdicts: verdicts{left: []rules.Verdict{c.verdict}}, diary: &diary{refuse: c.rowFails}, fails: c.fails}
				seat := sit(t, f, a, func(w *turn.Worker) {
					w.Memory = n.diary
					w.Tools = n.tools
					w.Jobs = n
				})
				if c.lost {
					n.meanwhile = func() { seat.trip(errors.New("moved")) }
				}

				send(t, f, "e1")
				f.Advance(time.Second)
				if got := <-read; !strings.Contains(got, c.reads) {
					t.Errorf("the agent reads %q, want %q", got, c.reads)
				}
				if n.order() != c.want || n.concluded != c.concluded {
					t.Errorf("%q happened and was concluded as %q, want %q and %q", n.order(), n.concluded, c.want, c.concluded)
				}
			})
		})
	}
}
