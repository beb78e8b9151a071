package alarm

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/health"
)

// ApprovedCall is the kind of the alarm about a Call. Its Name is the tool.
const ApprovedCall health.Kind = "approved_call"

// Witness is the kind of the alarm about a node that has lost its witness.
const Witness health.Kind = "witness"

// Kinds lists the kinds of alarms.
var Kinds = []health.Kind{
	health.Provider, health.Server, health.Service, health.Mailbox, health.Channel, health.Secret, health.Disk, health.Repository,
	health.LogServer, health.Mail, health.Duty, health.Certificate, Witness, ApprovedCall,
}

// An Alarm is what people are shown.
type Alarm struct {
	Failure
	Call Call // zero unless it is about an approved call

	// Severity has a bit for the rank of each failure that Text names, so a greater value is worse.
	Severity int
	server   Failure // of the whole server, if Failure is that of one tool; else zero
}

// List returns the alarms: first the dependencies, then the calls that nobody has marked as seen.
func (s State) List() (all []Alarm) {
	failures := slices.Clone(s.Failures)
	slices.SortStableFunc(failures, func(a, b Failure) int {
		return cmp.Or(cmp.Compare(a.ID(), b.ID()), cmp.Compare(b.rank(), a.rank()), cmp.Compare(b.Count, a.Count), cmp.Compare(a.Tool, b.Tool))
	})
	for i, f := range failures {
		if i == 0 || f.ID() != failures[i-1].ID() {
			all = append(all, Alarm{Failure: f, Severity: 1 << f.rank()})
		}

		a := &all[len(all)-1]
		if a.Tool != "" && f.Tool == "" {
			a.server = f
			a.Severity |= 1 << f.rank()
		}
	}

	for _, c := range slices.Backward(s.Calls) {
		if !c.seen() {
			all = append(all, c.alarm())
		}
	}

	return all
}

func (c Call) alarm() Alarm {
	f := Failure{Key: Key{Kind: ApprovedCall, Seat: c.Seat, Name: c.Tool}, Status: "failed", Count: 1, Since: c.At, Last: c.At}
	if c.Unknown {
		f.Status = "unknown"
	}

	return Alarm{Failure: f, Call: c}
}

// ID names the alarm. That of an approved call has the id of its job.
func (a Alarm) ID() string { return cmp.Or(a.Call.Job, a.Key.ID()) }

// Text says what is wrong, without the seat or the node.
func (a Alarm) Text() string {
	switch a.Kind {
	case health.Server:
		text := fmt.Sprintf("%d calls to %s failed: %s", a.Count, cmp.Or(a.Tool, a.Name), a.Status)
		if a.server.Count > 0 {
			text += ", and " + Alarm{Failure: a.server}.Text()
		}
		return text
	case health.Provider:
		return fmt.Sprintf("requests to the model %s fail: %s", a.Name, a.Status)
	case health.Service:
		return "connections to its service fail: " + a.Status
	case health.Mailbox:
		return "its e-mail cannot be read"
	case health.Mail:
		return "the event log has lost its mail at " + a.Status
	case health.Repository:
		return strings.TrimSuffix("its repository cannot be used: "+a.Status, ": "+health.Failed)
	case health.Channel:
		return strings.TrimSuffix(fmt.Sprintf("%d attempts to post to %s failed: %s", a.Count, a.Name, a.Status), ": "+health.Failed)
	case health.Secret:
		return fmt.Sprintf("the secret %s cannot be read", a.Name)
	case health.Disk:
		return "its disk " + a.Status
	case health.LogServer:
		return "its server of the event log " + a.Status
	case health.Duty:
		name, _, _ := strings.Cut(a.Name, "/")
		return "the duty " + name + " " + a.Status
	case health.Certificate:
		return "its certificate in " + a.Name + " " + a.Status
	case Witness:
		return "it has lost its witness, so its seats would move slowly after a crash; restart it when it suits you"
	case ApprovedCall:
		if a.Call.Unknown {
			return fmt.Sprintf("it is not known whether the call of %s that %s approved was made", a.Name, a.Call.Approver)
		}
		return fmt.Sprintf("the call of %s that %s approved has failed", a.Name, a.Call.Approver)
	}

	return a.ID() + ": " + a.Status // a newer build has raised it
}

// Link returns the screen of the console that says more, from its # on.
func (a Alarm) Link() string {
	switch {
	case a.Kind == ApprovedCall:
		return "#jobs?" + url.Values{"job": {a.Call.Job}}.Encode()
	case a.Kind == health.Server:
		return "#conversations?" + url.Values{"seat": {a.Seat}, "flags": {"failed"}}.Encode()
	case a.Kind == health.Repository: // its screen says what to mend
		return "#seat?" + url.Values{"handle": {a.Seat}}.Encode()
	case a.Seat != "":
		return "#conversations?" + url.Values{"seat": {a.Seat}}.Encode()
	}

	return "#fleet"
}
