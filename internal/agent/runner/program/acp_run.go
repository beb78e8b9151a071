package program

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/acp"
	"github.com/seat-tenure/tenure/internal/agent/runner/session"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// acpRun is one run of an ACP agent. It implements acp.Observer.
type acpRun struct {
	*cliRun
	line    string // of the turn
	files   []acp.File
	steps   *steps.Recorder
	preview *preview.Writer
	stop    chan struct{} // closed by cancel
	cancel  func()        // asks the agent to end its prompt

	session  *session.Session // nil if the turn has none
	rejected bool             // the agent could not go on with it
}

// call does a call of one of the seat's tools. At a cap the agent may still submit its answer.
func (r *acpRun) call(ctx context.Context, id, name string, args json.RawMessage) (json.RawMessage, error) {
	if name != nameSubmit && !r.hasAnswered() {
		_ = r.checkCaps(ctx) // cliRun refuses the call
	}
	return r.cliRun.call(ctx, id, name, args)
}

// checkCaps cancels the prompt once a cap is reached. Agents report their own usage only at the end, so it is that of
// other turns that reaches it.
func (r *acpRun) checkCaps(ctx context.Context) error {
	u := r.usage
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.noRoom == nil {
		if err := u.attempt.Check(ctx); ctx.Err() == nil { // a call that the agent gave up says nothing about caps
			u.noRoom = err
		}
	}
	if u.noRoom != nil {
		r.cancel()
	}
	return u.noRoom
}

func (r *acpRun) hasAnswered() bool {
	select {
	case <-r.answered:
		return true
	default:
		return false
	}
}

// watch bounds the wait for an agent that has answered, or that was killed.
func (r *acpRun) watch(ctx context.Context, proc *subprocess.Child, end context.CancelCauseFunc) {
	gone, answered, late := proc.Gone, r.answered, (<-chan time.Time)(nil)
	for {
		select {
		case <-gone:
			if gone = nil; !proc.Clean() { // what it started may hold its stdout open
				end(acp.ErrClosed)
			}
		case <-answered:
			answered, late = nil, time.After(totalsFor)
		case <-late:
			r.cancel()
		case <-ctx.Done():
			return
		}
	}
}

// Admit implements acp.Observer.
func (r *acpRun) Admit(ctx context.Context) error {
	if err := r.calls.Fence(); err != nil {
		if errors.Is(err, runner.ErrFenced) {
			r.end(err)
		}
		return err
	}
	if r.hasAnswered() {
		return errors.New("the turn has its result, and is over")
	}
	return r.checkCaps(ctx)
}

// Text implements acp.Observer.
func (r *acpRun) Text(piece string) {
	if !r.hasAnswered() { // what follows is no part of the reply
		r.preview.Text(piece)
	}
}

// Reset implements acp.Observer.
func (r *acpRun) Reset() { r.preview.Reset() }

// Began implements acp.Observer.
func (r *acpRun) Began(tool string) { r.preview.Step(runner.Clip(tool, runner.MaxToolName)) }

// Used implements acp.Observer.
func (r *acpRun) Used(use acp.Use) {
	if !use.Denied && (use.Acts || actsOutside(use.Tool)) {
		r.calls.Acted()
	}

	result, _ := json.Marshal(use.Result) // texts always encode
	r.steps.Used(steps.Use{Tool: runner.Clip(use.Tool, runner.MaxToolName), Args: use.Args, Result: result, Error: use.Error, Began: use.Began, Ended: use.Ended})
	line := runner.Clip("uses "+use.Tool+" "+string(use.Args), maxShownCall)
	if use.Error != "" {
		line += ": " + runner.Clip(use.Error, maxShownCall)
	}
	r.wrote(line, false)
}

// Stray implements acp.Observer.
func (r *acpRun) Stray(line []byte) (lostText bool) {
	edges, cut := edgesOf(line)
	if !cut {
		if len(line) > 0 {
			r.wrote(excerptOf(line), false)
		}
		return false
	}

	r.wrote(fmt.Sprintf("a message of over %d bytes was skipped", acp.MaxLine), false)
	if strings.Contains(edges, `"jsonrpc"`) && outerID.MatchString(edges) { // one side would wait until the timeout
		r.end(fmt.Errorf("it wrote a request or a response of over %d bytes", acp.MaxLine))
	}

	return strings.Contains(edges, `"agent_message_chunk"`)
}

// outerID matches the edges of an object that has an id before or after all the objects in it.
var outerID = lazy.Regexp(`^\s*\{[^{\n]*"id"\s*:|"id"\s*:[^}\n]*\}\s*$`)

// charge counts what the agent has reported, and notes what usage.explain needs. The agent must have ended.
func (r *acpRun) charge(result acp.Result, failure error) {
	u, spent := r.usage, result.Usage.Tokens
	if usd := result.Usage.SessionUSD; usd > 0 && (budget.Report{USD: usd}).Plausible() { // 0 is for a model whose price it does not know
		total := budget.Report{USD: usd}.Usage()
		if more := total.MicroUSD - r.session.Totals().MicroUSD; more >= 0 { // else it has lost count, and the role's price applies
			spent.USD, spent.Priced = budget.USD.Float(more), true
		}
		r.session.SetTotals(total)
	}
	u.attempt.Totals("", spent, true)
	if result.Usage.Partial {
		u.attempt.Unreported()
	}
	u.denied, u.acted = result.Denied, result.Acted
	if result.Delegated {
		r.calls.Acted()
	}
	if e, is := errors.AsType[*acp.AgentError](failure); is { // the protocol has no code for a limit
		u.limited = e.Code == http.StatusTooManyRequests || e.Code == http.StatusPaymentRequired || codexLimit.MatchString(e.Message)
	}
}
