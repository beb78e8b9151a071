package acp

import (
	sdk "github.com/coder/acp-go-sdk"

	"github.com/seat-tenure/tenure/aggregates/budget"
)

// Usage is what an agent has reported of its use of its model.
type Usage struct {
	Tokens     budget.Report // of this turn
	Partial    bool          // it has used more tokens than these
	SessionUSD float64       // of its whole session; 0 if it does not say
}

// add counts the response to a prompt. The protocol describes its figures as the session's, but agents give the prompt's.
func (u *Usage) add(agent string, r *sdk.Usage, usedTools bool) {
	if r == nil || r.InputTokens == 0 && r.OutputTokens == 0 {
		u.Partial = true
		return
	}
	value := func(n *int64) int64 {
		if n == nil {
			return 0
		}
		return *n
	}
	one := budget.Report{Input: r.InputTokens, Output: r.OutputTokens, Cached: value(r.CachedReadTokens), Written: value(r.CachedWriteTokens)}
	if cache := one.Cached + one.Written; r.TotalTokens >= one.Input+one.Output+cache || one.Cached > one.Input { // the input leaves the cache out
		one.Input += cache
	}
	one.Output = max(one.Output, r.TotalTokens-one.Input) // with thoughts, where they are counted apart
	if agent == geminiCLI {                               // whose total leaves them out too
		one.Output += value(r.ThoughtTokens)
	}
	if !one.Plausible() {
		u.Partial = true
		return
	}
	t := &u.Tokens
	t.Input, t.Output, t.Cached, t.Written = t.Input+one.Input, t.Output+one.Output, t.Cached+one.Cached, t.Written+one.Written
	u.Partial = u.Partial || agent == openCode && usedTools // it reports its last request to the model only
}
