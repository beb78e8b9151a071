package rules

import (
	"math"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// A Question asks a seat's holder what only it knows of the seat's rules. Nodes send it to each other.
type Question struct {
	Handle    string           `json:"handle"`
	Tool      string           `json:"tool,omitempty"` // "" asks about no call
	Args      string           `json:"args,omitempty"`
	Requester events.Requester `json:"requester,omitzero"`
}

// An Answer answers a Question.
type Answer struct {
	Withheld []WithheldTool `json:"withheld,omitempty"`
	Outlook  Outlook        `json:"outlook,omitzero"`
}

// A Fate is what would become of a call.
type Fate string

// The fates, by their names in the API.
const (
	Allowed       Fate = "ALLOW"
	NeedsApproval Fate = "REQUIRE_APPROVAL"
	Denied        Fate = "DENY"
	NotOffered    Fate = "NOT_OFFERED"
	Undecided     Fate = "UNKNOWN" // it depends on totals that are not known
)

// An Outlook says what would become of a call that is not made. Nodes send it to each other.
type Outlook struct {
	Fate   Fate   `json:"fate"`
	Rule   string `json:"rule,omitempty"`
	Reason string `json:"reason,omitempty"`
	// Args is text, so that nothing on its way respells it.
	Args   string         `json:"args"`
	Totals []TotalOutlook `json:"totals,omitempty"`
}

// A TotalOutlook is a total for which the call would count.
type TotalOutlook struct {
	Counted *float64  `json:"counted"` // nil: it is not known
	Adds    float64   `json:"adds"`
	Limit   float64   `json:"limit"`
	Until   time.Time `json:"until"`
}

// A WithheldTool lacks an argument that its role binds.
type WithheldTool struct {
	Tool     string `json:"tool"`
	Argument string `json:"argument"`
}

// Withheld returns those of the tools that the role's agent is not offered.
func Withheld(role company.Role, tools []tool.Tool) (withheld []WithheldTool) {
	for _, t := range tools {
		if _, lacks := Offer(role, t); lacks != "" {
			withheld = append(withheld, WithheldTool{t.Name, lacks})
		}
	}
	return withheld
}

const noSuchTool = "no server of the seat has this tool, or the role's tools leave it out"

// Foresee returns what would become of a call on a seat whose servers have these tools. call.Total must not be nil.
func Foresee(c company.Company, role company.Role, tools []tool.Tool, call Call) Outlook {
	if strings.Contains(call.Tool, "__") {
		i := slices.IndexFunc(tools, func(t tool.Tool) bool { return t.Name == call.Tool })
		if i < 0 {
			return notOffered(call, noSuchTool)
		}
		if _, lacks := Offer(role, tools[i]); lacks != "" {
			return notOffered(call, "it is withheld, because it lacks the bound argument "+lacks)
		}
		call.Schema = tools[i].Args
	}
	return foresee(c, role, call)
}

// ForeseeUnheld is Foresee where the seat's tools and totals are not known. It assumes that the seat has the tool if
// the role allows that.
func ForeseeUnheld(c company.Company, role company.Role, call Call) Outlook {
	if strings.Contains(call.Tool, "__") && role.LacksServerTool(call.Tool) {
		return notOffered(call, noSuchTool)
	}
	call.Total = func(string) events.TotalCounted { return events.TotalCounted{} }
	best := foresee(c, role, call)
	call.Total = func(string) events.TotalCounted {
		return events.TotalCounted{Sum: math.MaxInt64 / 2, Until: call.At.AddDate(1, 0, 0)}
	}
	if worst := foresee(c, role, call); worst.Fate != best.Fate {
		best.Fate, best.Rule = Undecided, worst.Rule
		best.Reason = "the totals are not known: it is " + string(worst.Fate) + " if the call would pass this one"
	}
	for i := range best.Totals {
		best.Totals[i].Counted = nil
	}
	return best
}

func notOffered(call Call, why string) Outlook {
	return Outlook{Fate: NotOffered, Reason: why, Args: string(call.Args)}
}

func foresee(c company.Company, role company.Role, call Call) Outlook {
	if !strings.Contains(call.Tool, "__") && !c.Offers(role, call.Tool) {
		return notOffered(call, "the seat's agent does not have this tool")
	}
	v := Check(c, role, call)
	o := Outlook{Fate: Allowed, Rule: v.Rule, Reason: v.Reason, Args: string(v.Args)}
	switch {
	case v.Then == company.Deny:
		o.Fate = Denied
	case v.Then == company.RequireApproval:
		o.Fate = NeedsApproval
	case approval.Needed(c, role, call.Tool, v.Args):
		o.Fate, o.Rule = NeedsApproval, "approve"
	}
	for _, charge := range v.Totals { // each has a limit, since the call is not approved
		o.Totals = append(o.Totals, OutlookOf(charge, call.Total(charge.Key)))
	}

	return o
}

// OutlookOf describes a charge that has a limit, given the newest record of its total.
func OutlookOf(charge events.TotalCharge, total events.TotalCounted) TotalOutlook {
	before, _ := Charge(total, events.TotalCharge{Until: charge.Until}) // only a limit makes it fail
	return TotalOutlook{new(float64(before.Sum) / unit), float64(charge.Amount) / unit, float64(*charge.Limit) / unit, before.Until}
}
