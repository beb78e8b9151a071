package jobhost

import (
	"encoding/json"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// checkChange refuses the arguments that an approver has given j, unless the rules of the revision c allow them. The rules
// are checked once more when the call is made, but then a refusal has used up the request.
func (s *seat) checkChange(c company.Company, j job.Record, args string) error {
	role, _ := c.Role(j.Handle)
	v := rules.Check(c, role, rules.Call{
		Tool: j.Tool, Args: json.RawMessage(args), Requester: j.Baggage.Requester, Approved: true, Total: s.total, At: utcNow(),
	})
	switch {
	case v.Then != company.Deny:
		return nil
	case v.Rule == "bind":
		var names []string
		for _, b := range role.Bound(j.Tool) {
			names = append(names, b.Argument)
		}
		return errcode.New(errcode.Denied, "%s still waits: only the requester's own value may be in %s (%s)", j.ID(), strings.Join(names, " and "), v.Reason)
	}
	return errcode.New(errcode.Denied, "%s still waits: the changed call is denied by %s (%s)", j.ID(), v.Rule, v.Reason)
}
