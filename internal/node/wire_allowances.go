package node

import (
	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/mail/parties"
)

// wireAllowances names the parties from outside, and records the allowances that they reach.
func (n *Node) wireAllowances() (allowances, module) {
	registry := parties.New(n.Store, n.gate.Pass, n.Log)
	return allowances{registry, n.company}, module{loops: []task{registry.Run}}
}

// allowances has the parties from outside, and decides what they may use.
type allowances struct {
	*parties.Registry
	company func() company.Company
}

// check decides a request by the revision in force, and reports a refusal.
func (a allowances) check(r allowance.Request) *allowance.Refusal {
	role, _ := a.company().Role(r.Party.Seat)
	refused := role.Allowance.Check(r)
	if refused != nil {
		a.Report(refused)
	}
	return refused
}
