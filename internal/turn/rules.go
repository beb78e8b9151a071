package turn

import (
	"context"
	"encoding/json"
	"errors"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// maxChecks is how often a call is checked. The second check sees the total that stopped the call, unless another call's
// share was refunded in that instant.
const maxChecks = 3

// underRules checks a call, and has call carry out the verdict, which is also in its context.
func underRules(ctx context.Context, jobs JobAttempt, t tool.Tool, args json.RawMessage, approved bool,
	call func(context.Context, rules.Verdict) (json.RawMessage, error),
) (v rules.Verdict, value json.RawMessage, err error) {
	for range maxChecks {
		v = rules.Verdict{Args: args}
		if jobs != nil {
			v = jobs.Check(t, args, approved)
		}
		calling := rules.With(ctx, v)
		if v.Then == company.RequireApproval || v.Waits {
			calling = t.Suspend(calling)
		}
		if value, err = call(calling, v); !errors.Is(err, rules.ErrTotalReached) {
			return v, value, err
		}
	}
	return v, nil, tool.Refuse(t.Name, "%w: try again", err)
}

// recorded reports whether the call is recorded before it is made. That of a tool that only reads is if it counts for a total.
func recorded(t tool.Tool, v rules.Verdict) bool { return t.Recorded() || len(v.Totals) > 0 }
