package jobhost

import (
	"encoding/json"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
)

// AskRules answers for a seat that this node holds. It makes no call and charges nothing. listed returns the tools of a
// seat's servers.
func (h *Host) AskRules(q rules.Question, listed func(handle string) []tool.Tool) (a rules.Answer, _ error) {
	s, c := h.of(q.Handle), h.Company()
	role, known := c.Role(q.Handle)
	if s == nil || !known {
		return a, changingHands(q.Handle)
	}
	tools := listed(q.Handle)
	a.Withheld = rules.Withheld(role, tools)
	if q.Tool != "" {
		a.Outlook = rules.Foresee(c, role, tools, rules.Call{Tool: q.Tool, Args: json.RawMessage(q.Args), Requester: q.Requester, Total: s.total, At: utcNow()})
	}
	if h.of(q.Handle) != s { // then its tools and totals may have seemed empty because they are gone from here
		return rules.Answer{}, changingHands(q.Handle)
	}
	return a, nil
}
