// Package allowance decides how much of a seat's budget, its open jobs, the file store and a listener's connections
// somebody from outside may use. See docs/design/channels.md.
//
// There are two rules. One party gets a share of each resource. And because addresses are cheap, all anonymous parties
// together must leave room for everybody else. The owner of a resource counts its use, and asks Policy.Check.
package allowance

import (
	"cmp"
	"fmt"
)

// Resource is something that parties use up.
type Resource string

// The resources. The first three are the units of a budget.
const (
	Turns       Resource = "turns"
	Tokens      Resource = "tokens"
	USD         Resource = "usd" // in microdollars
	Jobs        Resource = "jobs"
	Files       Resource = "files" // in bytes
	Connections Resource = "connections"
)

// The defaults.
const (
	DefaultBudget      = 20 // percent
	DefaultJobs        = 20
	DefaultConnections = 100
	DefaultAnonymous   = 80 // percent
	// soleAnonymous is the percentage of a cap that only operators use besides anonymous parties.
	soleAnonymous = 95

	filesPercent      = 5
	smallFilesPercent = 20        // of a small store
	fullMessage       = 200 << 20 // the files of the largest message
)

// leastBudget is what a party gets by default however small a cap is, so that one long conversation fits.
var leastBudget = map[Resource]int64{Turns: 40, Tokens: 100_000, USD: 1_000_000}

// Limits are the allowance of one party. A field that is zero has its default.
type Limits struct {
	Budget      int   // percent of each cap
	Jobs        int   // open jobs of a seat
	Files       int64 // bytes in the store
	Connections int   // open chats on one node
}

// Policy is what a seat gives the parties that write to it. The zero Policy has the defaults.
type Policy struct {
	Limits
	// Anonymous is the percentage of each resource that anonymous parties may fill together, or 0 for the default.
	Anonymous int
	// Tokens has the API tokens that have an allowance, by name. Other tokens are no party.
	Tokens map[string]Limits
}

// A Request asks for more of a resource. All amounts are in the resource's unit.
type Request struct {
	Party    Party
	Resource Resource
	Capacity int64 // the cap, or the size of the resource
	Own      int64 // what the party uses already
	// Pool is what counts against the limit of all anonymous parties. Of a cap, that is what they have spent. Of the other
	// resources it is all that is in use, so that the rest stays free no matter who has filled them.
	Pool int64
	More int64
	// Begun says that the request continues work that was admitted. Such work gets some more, so that it can finish.
	Begun bool
	// Sole says that only operators use the cap besides anonymous parties.
	Sole bool
}

// A Refusal says which allowance a request would exceed. It names no party, so it may be logged.
type Refusal struct {
	Seat     string // whose policy it is
	Kind     Kind
	Resource Resource
	Pooled   bool // the limit is that of all parties together
}

// Prefix begins the text of every Refusal, and so the reason of mail that is parked for one.
const Prefix = "over_allowance: "

func (r *Refusal) Error() string {
	if r.Pooled {
		return fmt.Sprintf("%sthe remaining %s are kept for others than anonymous visitors and e-mail senders (allowance.anonymous of %s)",
			Prefix, r.Resource.noun(), r.Seat)
	}
	return fmt.Sprintf("%sthis %s has used its share of the %s (allowance of %s)", Prefix, r.Kind, r.Resource.noun(), r.Seat)
}

func (r Resource) noun() string {
	if r == USD {
		return "dollars"
	}
	return string(r)
}

// Check returns nil if the request is within the party's allowance. It never refuses at the capacity itself: the owner
// of the resource does that, in its own way.
func (p Policy) Check(r Request) *Refusal {
	limits, applies := p.limitsOf(r.Party)
	if !applies {
		return nil
	}
	own := limits.of(r.Resource, r.Capacity)
	pool := percent(r.Capacity, p.anonymous(r))
	if p.Anonymous == 0 { // a default must not undo a larger share for one party
		pool = max(pool, own)
	}
	if r.Begun {
		own = extend(own, r.Capacity)
	}
	if !r.Party.Anonymous() { // signed-in users share the rest with the company
		pool += (r.Capacity - pool) / 2
	} else if r.Begun {
		pool = extend(pool, r.Capacity)
	}
	exceeds := func(used, limit int64) bool { return limit < r.Capacity && used+r.More > limit }
	switch {
	case exceeds(r.Own, own):
		return &Refusal{Seat: r.Party.Seat, Kind: r.Party.Kind, Resource: r.Resource}
	case r.Party.Kind != Token && exceeds(r.Pool, pool):
		return &Refusal{Seat: r.Party.Seat, Kind: r.Party.Kind, Resource: r.Resource, Pooled: true}
	}
	return nil
}

// AnonymousPart returns how much of a limit that they share with signed-in users is open to anonymous parties.
func (p Policy) AnonymousPart(limit int64) int64 { return percent(limit, p.anonymous(Request{})) }

// limitsOf returns the limits of a party, and false if it has none.
func (p Policy) limitsOf(party Party) (Limits, bool) {
	if party.Kind == Token {
		limits, configured := p.Tokens[party.ID]
		return limits, configured
	}
	return p.Limits, !party.IsZero()
}

func (p Policy) anonymous(r Request) int {
	if r.Sole {
		return cmp.Or(p.Anonymous, soleAnonymous)
	}
	return cmp.Or(p.Anonymous, DefaultAnonymous)
}

// of returns one party's part of a resource.
func (l Limits) of(r Resource, capacity int64) int64 {
	switch {
	case r == Jobs:
		return int64(cmp.Or(l.Jobs, DefaultJobs))
	case r == Connections:
		return int64(cmp.Or(l.Connections, DefaultConnections))
	case r == Files:
		return cmp.Or(l.Files, max(percent(capacity, filesPercent), min(fullMessage, percent(capacity, smallFilesPercent))))
	case l.Budget > 0:
		return max(1, percent(capacity, l.Budget))
	}
	return max(percent(capacity, DefaultBudget), leastBudget[r])
}

// extend raises a limit by half, but takes at most half of the room that it leaves. It must stay small: one stranger can
// be two parties, an address and a sender, and both together must not reach the limit of all.
func extend(limit, capacity int64) int64 { return limit + min(limit, max(0, capacity-limit))/2 }

// percent rounds down. It cannot overflow, however large amount is.
func percent(amount int64, p int) int64 { return amount/100*int64(p) + amount%100*int64(p)/100 }
