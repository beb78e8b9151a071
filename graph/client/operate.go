package client

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Accepted is the result of a command that the node carried out or began.
type Accepted struct {
	Position string  `json:"position"`
	SagaID   *string `json:"sagaId"`
	// Copies says where copies of what was forgotten may still be.
	Copies []string `json:"copies,omitempty"`
	// Turn is what stopConversation found.
	Turn *PausedTurn `json:"turn,omitempty"`
	// UnderWay is what the agent had begun when its conversation was taken.
	UnderWay []UnderWay `json:"underWay,omitempty"`
	// Resize is the step that resizeLog took.
	Resize *Resizing `json:"resize,omitempty"`
	// Cancelled has the open parts and the calls of the work that cancelWork has ended.
	Cancelled *CancelledWork `json:"cancelled,omitempty"`
}

// CancelledWork lists the calls that cancelled work had made.
type CancelledWork struct {
	Open  []string `json:"open"`
	Calls []struct {
		Handle    string  `json:"handle"`
		Tool      string  `json:"tool"`
		Arguments *string `json:"arguments"`
		Outcome   string  `json:"outcome"`
	} `json:"calls"`
	Incomplete bool `json:"incomplete"`
}

const cancelledFields = " cancelled { open calls { handle tool arguments outcome } incomplete }"

// Resizing is a step towards another number of servers.
type Resizing struct {
	Done  bool   `json:"done"`
	Waits bool   `json:"waits"`
	Step  string `json:"step"`
}

// UnderWay is something that an agent began, and that may still have effects.
type UnderWay struct {
	Kind string  `json:"kind"`
	ID   *string `json:"id"`
	Text string  `json:"text"`
}

// PausedTurn tells of the turns that a pause or a stop found.
type PausedTurn struct {
	State     string   `json:"state"`
	Turns     *int     `json:"turns"`
	Mail      []string `json:"mail"`
	Program   *string  `json:"program"`
	Processes *int     `json:"processes"`
	Ran       *string  `json:"ran"`
	Detail    *string  `json:"detail"`
}

// PausedTurnFields are the fields of a PausedTurn.
const PausedTurnFields = `state turns mail program processes ran detail`

// argumentTypes has the types of the arguments of operators' mutations.
var argumentTypes = map[string]string{
	"id": "ID!", "handle": "ID!", "to": "ID!", "deadline": "Duration", "positions": "[Position!]!",
	"now": "Boolean", "stopTurn": "Boolean", "dryRun": "Boolean", "reason": "String!",
	"name": "String!", "pinned": "Boolean", "summary": "String", "body": "String!", "text": "String!", "launch": "Int",
	"kind": "String!", "op": "String", "from": "ID", "fromLog": "Boolean", "conversation": "String!", "changes": "String!",
	"for": "String", "keepAgent": "Boolean", "servers": "Int!", "eventId": "ID!",
}

// DryRun says what a command would do.
type DryRun struct {
	Would string `json:"would"`
	AsOf  AsOf   `json:"asOf"`

	Cancelled *CancelledWork `json:"-"` // as in Accepted
}

type done struct {
	Typename string `json:"__typename"`
	Accepted
	DryRun *DryRun
	errcode.Error
}

// Operate sends an operator's command by the name of its mutation, such as drainNode. A refusal has
// its code.
func (cl *Client) Operate(ctx context.Context, act string, arguments map[string]any) (Accepted, error) {
	fields, twice := "position sagaId", "though asking twice does no harm"
	switch act {
	case "forgetMemory":
		fields += " copies"
	case "stopConversation":
		fields, twice = fields+" turn { "+PausedTurnFields+" }", "which would end the conversation's next turn"
	case "cancelWork":
		fields += cancelledFields
	case "resizeLog":
		fields += " resize { done waits step }"
	case "takeConversation":
		fields += " underWay { kind id text }"
	case "replyToConversation":
		fields, twice = fields+" underWay { kind id text }", "or ask with the same id, which sends it only once"
	}
	got, err := cl.operate(ctx, act, arguments, fields)
	var lost *LostError
	switch {
	case errors.As(err, &lost):
		return Accepted{}, fmt.Errorf("%w; the node may have done it: check before you ask again, %s", err, twice)
	case got.Typename == "Refused":
		return Accepted{}, fmt.Errorf("refused: %w", got.refusal())
	}
	return got.Accepted, err
}

// Would asks what a command would do, and changes nothing. It returns the refusal that the command
// would meet.
func (cl *Client) Would(ctx context.Context, act string, arguments map[string]any) (DryRun, error) {
	arguments = maps.Clone(arguments)
	arguments["dryRun"] = true
	fields := "dryRun { would " + AsOfFields + " }"
	if act == "cancelWork" {
		fields += cancelledFields
	}
	got, err := cl.operate(ctx, act, arguments, fields)
	switch {
	case got.Typename == "Refused":
		return DryRun{}, fmt.Errorf("would be refused: %w", got.refusal())
	case err != nil:
		return DryRun{}, err
	case got.DryRun == nil:
		return DryRun{}, fmt.Errorf("the node at %s does not say what it would do; it may run another version", cl.Addr())
	}
	got.DryRun.Cancelled = got.Cancelled

	return *got.DryRun, nil
}

func (d done) refusal() error {
	message := strings.TrimSuffix(d.Message, " ("+string(d.Code)+")")
	return fmt.Errorf("%w (%s)", &errcode.Error{Code: d.Code, Message: display.Text(message)}, display.Text(string(d.Code)))
}

func (cl *Client) operate(ctx context.Context, act string, arguments map[string]any, fields string) (done, error) {
	var declared, passed []string
	for _, name := range slices.Sorted(maps.Keys(arguments)) {
		declared = append(declared, "$"+name+": "+argumentTypes[name])
		passed = append(passed, name+": $"+name)
	}
	got, err := Ask[struct{ Done done }](ctx, cl, fmt.Sprintf("mutation(%s) { done: %s(%s) { __typename ... on Accepted { %s } ... on Refused { code message } } }",
		strings.Join(declared, ", "), act, strings.Join(passed, ", "), fields), arguments)
	if err == nil && got.Done.Typename != "Accepted" && got.Done.Typename != "Refused" {
		err = fmt.Errorf("the node at %s neither accepted nor refused the command; it may run another version", cl.Addr())
	}
	return got.Done, err
}

// MailGone reports whether a command was refused because some of the mail that it names is not there.
func MailGone(err error) bool { return errcode.Is(err, errcode.UnknownMail) }

// TurnRunning reports whether a drop was refused because a turn works on some of its mail, or keeps the seat busy.
func TurnRunning(err error) bool { return errcode.Is(err, errcode.TurnRunning) }
