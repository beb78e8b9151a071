package cli

import (
	"cmp"
	"fmt"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

// The API's answers, under the API's own names: -o json writes them again as they are. A pointer is nil
// where the API answers null. A type of graph/model serves where a query selects its fields in their order.

// unselected hides a field of an embedded model that the query does not select, so that -o json leaves it out.
type unselected struct{}

type (
	asOf     = client.AsOf
	apiSeat  = client.Seat
	pageInfo = client.PageInfo
)

const asOfFields = client.AsOfFields

// sentence says how current an answer is.
func sentence(a asOf, now time.Time) string {
	text := "as of position " + display.Text(a.Position)
	switch {
	case a.AsOf != nil && a.Copy == "CURRENT":
		text += ", last changed " + ago(a.AsOf, now) // long ago in a fleet at rest
	case a.AsOf != nil:
		text += ", " + ago(a.AsOf, now)
	}
	return text + ", answered by " + display.Text(a.AnsweredBy) + doubt(a)
}

// doubt is what there is to say of a copy that is not level with the log.
func doubt(a asOf) string {
	switch {
	case a.Copy == "CURRENT":
		return ""
	case a.Copy == "BEHIND" && a.Lag != nil:
		return fmt.Sprintf("; its copy is behind by %s", display.Count(*a.Lag, "event"))
	}
	return "; its copy is " + display.Text(a.Copy) + ", so this may be old"
}

type apiNode struct {
	ID                string             `json:"id"`
	Incarnation       string             `json:"incarnation"`
	State             model.NodeState    `json:"state"`
	Roles             []string           `json:"roles"`
	Labels            []*model.Label     `json:"labels"`
	Protocol          int                `json:"protocol"`
	Level             int                `json:"level"`
	PresenceExpiresAt *time.Time         `json:"presenceExpiresAt"`
	Since             *time.Time         `json:"since"`
	SeatsHeld         *int               `json:"seatsHeld"`
	CompanyRevision   *int               `json:"companyRevision"`
	Silence           *client.SilentNode `json:"silence"`
}

const nodeFields = `id incarnation state roles labels { key value } protocol level presenceExpiresAt since seatsHeld companyRevision ` + client.SilenceFields

// condition is the node's state, and for how long it has been silent.
func (n apiNode) condition(now time.Time) string {
	if n.Silence == nil {
		return string(n.State)
	}

	text := string(n.State) + ", " + silent(*n.Silence, now)
	if n.SeatsHeld == nil || *n.SeatsHeld > 0 { // quick seats have moved already
		text += ", its seats move " + soon(n.Silence.Moves, now)
	}

	return text
}

func silent(s client.SilentNode, now time.Time) string {
	return "silent for " + human(max(now.Sub(s.Since), 0))
}

// soon shows when something will happen. If t is past, it can happen any moment.
func soon(t, now time.Time) string {
	if t.After(now) {
		return "in " + human(t.Sub(now))
	}
	return "any moment"
}

// roleList shows a node's roles; none of them means all.
func (n apiNode) roleList() string {
	if len(n.Roles) == 0 {
		return "all"
	}
	return list(n.Roles)
}

func (n apiNode) labelList() string {
	pairs := make([]string, len(n.Labels))
	for i, l := range n.Labels {
		pairs[i] = l.Key + "=" + l.Value
	}
	return list(pairs)
}

// pause is one in force.
type pause model.Pause

const pauseFields = `by reason since stopTurn`

// row is how a pause shows among what is said of a seat.
func (p pause) row(now time.Time) []string {
	return []string{"paused", ago(p.Since, now) + " " + p.whose()}
}

func (p pause) whose() string { return "by " + display.Text(p.By) + ": " + display.Text(p.Reason) }

// apiSeatInFull is a seat with what is asked for one alone.
type apiSeatInFull struct {
	apiSeat
	ExpiresAt       *time.Time           `json:"expiresAt"`
	Preferred       *string              `json:"preferred"`
	Pause           *pause               `json:"pause"`
	UnprovenSeconds *int                 `json:"unprovenSeconds"`
	UnprovenWhy     *string              `json:"unprovenWhy"`
	UnknownCalls    *int                 `json:"unknownCalls"`
	WithheldTools   []model.WithheldTool `json:"withheldTools"` // nil if it is not known
	BudgetWait      *string              `json:"budgetWait,omitempty"`
	Handoff         *struct {
		ID   string  `json:"id"`
		Step string  `json:"step"`
		To   *string `json:"to"`
	} `json:"handoff"`
	Tenures tenureList `json:"tenures"`
}

// holder is the node that the log names as the holder; "-" when nobody is.
func holder(s apiSeat) string { return display.Text(cmp.Or(s.Node(), none)) }

// ofHolder shows a value that only a seat with a holder has.
func ofHolder(s apiSeat, show func() string) string {
	if s.Owner == nil {
		return none
	}
	return show()
}

type tenureList struct {
	Edges []struct {
		Node apiTenure `json:"node"`
	} `json:"edges"`
	PageInfo pageInfo `json:"pageInfo"`
}

type apiTenure struct {
	model.Tenure
	Lapse   unselected `json:"lapse,omitzero"`
	Restore unselected `json:"restore,omitzero"`
}

const tenureFields = `handle epoch owner nodeId claimedAt claimedPosition endedAt endedPosition end reason`

type sendResult struct {
	ID           string      `json:"id"`
	MailSequence string      `json:"mailSequence"`
	Completion   *completion `json:"completion"`
	// Failures are the attempts that failed while the command waited.
	Failures []client.LastError `json:"failures,omitempty"`
	// Waiting is what the mail waited for when the time ran out.
	Waiting *outcome.Wait `json:"waiting,omitempty"`

	person    string // who has its conversation
	gone      bool   // the mail waits no more
	suspended bool   // its turn has completed, and the work goes on
}

type completion struct {
	model.Completion
	Erased bool `json:"erased,omitempty"`
}

const completionFields = `handle workKey eventIds epoch node at outcome skipped attempts reply replyBytes why erased`

// writeISO writes a duration for the API.
func writeISO(d time.Duration) string {
	return "PT" + strconv.FormatFloat(d.Seconds(), 'f', -1, 64) + "S"
}
