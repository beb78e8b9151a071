package process

import (
	"github.com/seat-tenure/tenure/internal/budget/allowance"
	"github.com/seat-tenure/tenure/internal/budget/parties"
)

// wireAllowances names the parties from outside, and records the allowances that they reach.
func (n *Node) wireAllowances() module {
	n.parties = parties.New(n.Store, n.gate.Pass, n.Log)
	return module{loops: []task{n.parties.Run}}
}

// checkAllowance decides a request by the revision in force, and reports a refusal.
func (n *Node) checkAllowance(r allowance.Request) *allowance.Refusal {
	role, _ := n.company().Role(r.Party.Seat)
	refused := role.Allowance.Check(r)
	if refused != nil {
		n.parties.Report(refused)
	}
	return refused
}
