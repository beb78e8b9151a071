package job

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// An Intervention is what somebody does to a conversation. Nodes send it to the seat's holder.
type Intervention struct {
	Verb         Verb   `json:"verb"`
	Conversation string `json:"conversation"`
	By           string `json:"by,omitempty"`    // the name of the token
	Named        bool   `json:"named,omitempty"` // By may act only in the conversations that are with her
	For          string `json:"for,omitempty"`   // who gets the conversation; "" for By
	Text         string `json:"text,omitempty"`
	ID           string `json:"id,omitempty"` // of a reply, which makes it safe to repeat
	KeepAgent    bool   `json:"keep_agent,omitempty"`
	DryRun       bool   `json:"dry_run,omitempty"`
	// Customer is what the sending node knows of her from mail that no turn has read. It is nil if that node knows nothing of
	// the conversation.
	Customer *Customer `json:"customer,omitempty"`
}

// The verbs of an Intervention.
const (
	Take         Verb = "take"
	GiveBack     Verb = "return"
	Write        Verb = "reply"
	AskForPerson Verb = "escalate" // by the customer
)

// Token returns what a reply is recognized by when it is repeated.
func (in Intervention) Token() string { return events.RowKey(events.DigestAll(in.By, in.ID)) }

// CheckReply refuses a text that cannot be sent as a person's reply.
func CheckReply(text string) error {
	switch {
	case strings.TrimSpace(text) == "":
		return errcode.New(errcode.BadArguments, "the reply is empty")
	case len(text) > MaxText:
		return errcode.New(errcode.BadArguments, "the reply has %d bytes, and the limit is %d; send it in several parts", len(text), MaxText)
	case !utf8.ValidString(text):
		return errcode.New(errcode.BadArguments, "the reply is not UTF-8")
	}
	return nil
}

// UnderWay is something that the agent began before a person took its conversation.
type UnderWay struct {
	Kind string `json:"kind"` // a value of the API's UnderWayKind
	ID   string `json:"id,omitempty"`
	Text string `json:"text"`
}

// Intervened is the holder's answer to an Intervention.
type Intervened struct {
	Position uint64     `json:"position,omitempty"` // in MEMORIES; 0 if nothing changed
	UnderWay []UnderWay `json:"under_way,omitempty"`
}

// UnderWayOf describes a job of a conversation that a person has taken, if it may still have an effect.
func UnderWayOf(j Record) (_ UnderWay, is bool) {
	switch {
	case j.Kind == events.JobContinuation:
		return UnderWay{Kind: "COLLEAGUE", Text: "A colleague is working on a question of the agent's. The answer will be kept with the conversation."}, true
	case j.Kind == events.JobQuestions && j.State == events.JobWaiting:
		return UnderWay{"COLLEAGUE", j.ID(), "Colleagues are working on questions of the agent's. It gets their answers when the conversation returns."}, true
	case Runs(j):
		return UnderWay{"SANDBOX", j.ID(), "A sandbox is running. The agent gets its result when the conversation returns."}, true
	case j.Kind == events.JobApproval && j.State == events.JobWaiting:
		return UnderWay{"APPROVAL", j.ID(), fmt.Sprintf("A call of %s waits for approval, and is made if a person approves it.", j.Tool)}, true
	case j.Approved && !j.Spent && Open(j):
		return UnderWay{"APPROVAL", j.ID(), fmt.Sprintf("A call of %s is approved, and will be made.", j.Tool)}, true
	}
	return UnderWay{}, false
}
