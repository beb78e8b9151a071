package repository

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/budget"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/job/forge"
)

// This file decides what an issue's status comment says. It has only fixed words and figures, because everybody who can see the
// repository reads it, and no erasure reaches it.

// maxStatusRuns bounds the runs whose cost a status comment adds up. It keeps the newest.
const maxStatusRuns = 100

// A workState is that of a seat's work on one issue. The values are stored in comments.
type workState string

const (
	stateQueued   workState = "queued"
	stateRunning  workState = "running"
	stateWaiting  workState = "waiting for an answer"
	stateFinished workState = "finished"
	stateFailed   workState = "failed"
	stateStopped  workState = "stopped"
)

// final reports whether only new work can change the state.
func (s workState) final() bool { return s == stateFinished || s == stateFailed || s == stateStopped }

// A statusMarker is the last line of a status comment. It has what must outlast the records of jobs, and the seat's holder.
type statusMarker struct {
	Seat   string    `json:"seat"`
	Label  string    `json:"label"` // see labelDigest
	State  workState `json:"state"`
	Newest int64     `json:"newest,omitempty"` // when the newest job was created, in Unix milliseconds
	Runs   []string  `json:"runs,omitempty"`   // the ids of the jobs that were launched, oldest first
	Text   string    `json:"text,omitempty"`   // the textDigest of an outsider's issue that was unchanged since its labelling
}

var statusPattern = regexp.MustCompile(`^<!-- tenure:status (\{.*\}) -->$`)

func (m statusMarker) String() string {
	data, _ := json.Marshal(m) // it cannot fail, and escapes ">"
	return fmt.Sprintf("%sstatus %s -->", markerStart, data)
}

// statusOf returns the marker of a status comment, and the zero value for any other. Anybody can write a marker, so only the bot's
// counts. A reply cannot pass for one, because it ends with a marker of its own.
func statusOf(c forge.Comment, bot string) (m statusMarker) {
	_, line := cutLastLine(strings.TrimSpace(c.Body), statusPattern)
	if c.User.Login != bot || line == nil || json.Unmarshal([]byte(line[1]), &m) != nil {
		return statusMarker{}
	}

	return m
}

// isStatus reports whether a comment is the status comment of any seat that uses this bot.
func isStatus(c forge.Comment, bot string) bool { return statusOf(c, bot).Seat != "" }

// ownStatus returns the seat's status comment among those of an issue, or else that of a handle whose work it carries on.
// Without either, it returns the zero values.
func (s seating) ownStatus(comments []forge.Comment, bot string) (own forge.Comment, shown statusMarker) {
	for _, c := range comments {
		m := statusOf(c, bot)
		if m.Seat == s.seat {
			return c, m
		}
		if own.ID == 0 && s.continues(marker{seat: m.Seat, label: m.Label}) {
			own, shown = c, m
		}
	}

	return own, shown
}

// textDigest stands for the issue's title and body under its present labelling.
func (t *thread) textDigest() string {
	return events.DigestAll(strconv.FormatInt(t.labelling.ID, 10), t.Title, t.Body)
}

// textUnchanged reports whether the issue's title and body are those that were labelled. A new holder has only the issue's time
// stamp to go by, which a status comment moves. So that comment says which text an earlier holder had found unchanged.
func (t *thread) textUnchanged() bool {
	vouches := func(c forge.Comment) bool { return statusOf(c, t.bot).Text == t.textDigest() }
	return t.TextPrecedes(t.labelling.At) || slices.ContainsFunc(t.statuses, vouches)
}

// issueWork is what a seat has to do for one issue, and has done.
type issueWork struct {
	jobs   []*job.Record // its runs, oldest first
	mail   bool          // some waits, and has no job yet
	wanted bool          // the issue still counts
	why    string        // all new work on it has to wait; "" if no reason is known
}

// deservesStatus reports whether an issue without a status comment is to get one. Work that has ended does only if the role had
// the key at its launch.
func (w issueWork) deservesStatus() bool {
	counts := func(j *job.Record) bool {
		return job.Open(*j) || (j.Spec != nil && j.Spec.Repository != nil && j.Spec.Repository.Status)
	}

	return w.wanted && (w.mail || slices.ContainsFunc(w.jobs, counts))
}

// after returns the marker that follows the one that is shown.
func (w issueWork) after(shown statusMarker) statusMarker {
	next := shown
	next.Runs = slices.Clone(shown.Runs)

	var newest workState
	all := map[workState]bool{stateQueued: w.mail}
	for _, j := range w.jobs {
		if j.Sandbox.Launch > 0 && !slices.Contains(next.Runs, j.ID()) {
			next.Runs = append(next.Runs, j.ID())
		}

		// An old job can outlast the record of a newer one.
		if created := j.Created.UnixMilli(); created >= shown.Newest || job.Open(*j) {
			newest = stateOfJob(*j)
			all[newest] = true
			next.Newest = max(next.Newest, created)
		}
	}
	next.Runs = next.Runs[max(0, len(next.Runs)-maxStatusRuns):]

	if newest == "" && (shown.State.final() || shown.State == stateWaiting) { // its record has expired
		newest = shown.State
	}
	switch {
	case all[stateRunning]:
		newest = stateRunning
	case all[stateQueued]:
		newest = stateQueued
	}

	next.State = cmp.Or(newest, stateStopped)
	if !w.wanted && (newest == stateQueued || newest == stateWaiting) { // it will be declined, and no answer would be heard
		next.State = stateStopped
	}

	return next
}

func stateOfJob(j job.Record) workState {
	switch {
	case j.Queued || job.LaunchDue(j):
		return stateQueued
	case j.State == events.JobRunning:
		return stateRunning
	case j.End == events.JobCancelled || j.End == events.JobSeatRemoved || job.RunOf(j).Stopped:
		return stateStopped
	case j.State == events.JobWaiting:
		return stateWaiting
	case j.State == events.JobStuck || j.End == events.JobBroke || job.RunOf(j).Failed:
		return stateFailed
	case j.Asked && j.Outcome == events.JobDone:
		return stateWaiting
	}

	return stateFinished
}

// whyQueued never quotes a job's Why, which may name hosts and errors.
func (w issueWork) whyQueued() string {
	if i := slices.IndexFunc(w.jobs, func(j *job.Record) bool { return j.Queued }); i >= 0 && w.jobs[i].Lost > 0 {
		return cmp.Or(w.why, "its run has to start again")
	}

	return w.why
}

// statusText returns a status comment. uses has what the ledger says of each of m.Runs, and console is company.url.
func statusText(m statusMarker, at address, why string, uses []budget.JobUse, console string) string {
	text := fmt.Sprintf("The work of `%s` on this issue is **%s**", m.Seat, m.State)
	if m.State == stateFailed {
		text = fmt.Sprintf("The work of `%s` on this issue has **failed**", m.Seat)
	}
	if m.State == stateQueued && why != "" {
		text += ", because " + why
	}
	text += "."

	if len(uses) > 0 {
		text += " " + costText(uses)
	}
	if console != "" {
		query := url.Values{"handle": {m.Seat}, "conversation": {at.conversation()}}
		text += fmt.Sprintf(" [Open it in the console](<%s/#conversations?%s>).", console, query.Encode())
	}

	return text + "\n\n" + m.String()
}

func costText(uses []budget.JobUse) string {
	var sum budget.JobUse
	for _, u := range uses {
		u.Inexact = u.Inexact || !u.Known // as after a restore, or once the ledger has forgotten the run
		sum = sum.Plus(u)
	}

	runs := "1 run"
	if len(uses) > 1 {
		runs = fmt.Sprintf("%d runs", len(uses))
	}
	amount := fmt.Sprintf("$%.2f", budget.USD.Float(sum.Used.MicroUSD))
	switch {
	case !sum.Known:
		return "The cost of " + runs + " is not known."
	case sum.Used.Unpriced > 0:
		amount = fmt.Sprintf("%d tokens", sum.Used.Tokens())
	case amount == "$0.00" && sum.Used.MicroUSD > 0:
		amount = "$" + budget.USD.Format(sum.Used.MicroUSD)
	}
	if sum.Inexact {
		amount = "at least " + amount
	}

	return fmt.Sprintf("The cost of %s is %s.", runs, amount)
}
