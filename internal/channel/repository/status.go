package repository

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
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
	Runs   []runCost `json:"runs,omitempty"`   // oldest first
	Text   string    `json:"text,omitempty"`   // the textDigest of an outsider's issue that was unchanged since its labelling
}

// A runCost is the last that the ledger has said of a job that was launched. So a cost stays known while the ledger cannot be read,
// and after it has forgotten the job.
type runCost struct {
	Job      string `json:"job"`
	MicroUSD int64  `json:"micro_usd,omitempty"`
	Tokens   int64  `json:"tokens,omitempty"`
	Unpriced bool   `json:"unpriced,omitempty"`
	Known    bool   `json:"known,omitempty"`
	Exact    bool   `json:"exact,omitempty"`
}

var statusPattern = lazy.Regexp(`^<!-- tenure:status (\{.*\}) -->$`)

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
	jobs []*job.Record            // its runs, oldest first
	uses map[string]budget.JobUse // by the job's id; empty if the ledger cannot be read

	mail        bool   // some waits, and has no job yet
	mailUnknown bool   // the inbox could not be read to its end
	wanted      bool   // the issue still counts
	why         string // all new work on it has to wait; "" if no reason is known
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
	next.Runs = w.costsAfter(shown.Runs)

	var newest workState
	all := map[workState]bool{stateQueued: w.mail || (w.mailUnknown && shown.State == stateQueued)}
	for _, j := range w.jobs {
		// An old job can outlast the record of a newer one.
		if created := j.Created.UnixMilli(); created >= shown.Newest || job.Open(*j) {
			newest = stateOfJob(*j)
			all[newest] = true
			next.Newest = max(next.Newest, created)
		}
	}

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

// costsAfter adds the new runs to those that are shown, and takes in what the ledger knows.
func (w issueWork) costsAfter(shown []runCost) []runCost {
	runs := slices.Clone(shown)
	for _, j := range w.jobs[max(0, len(w.jobs)-maxStatusRuns):] {
		if j.Sandbox.Launch == 0 {
			continue
		}
		i := slices.IndexFunc(runs, func(r runCost) bool { return r.Job == j.ID() })
		if i < 0 {
			i = len(runs)
			runs = append(runs, runCost{Job: j.ID()})
		}

		u := w.uses[j.ID()]
		restored := runs[i].Exact && (u.Used.Tokens() < runs[i].Tokens || u.Used.MicroUSD < runs[i].MicroUSD) // from before the run's end
		if u.Known && !restored {
			runs[i] = runCost{
				Job: j.ID(), MicroUSD: u.Used.MicroUSD, Tokens: u.Used.Tokens(), Unpriced: u.Used.Unpriced > 0,
				Known: true, Exact: !u.Inexact && u.Launches >= j.Sandbox.Launch,
			}
		}
	}

	return runs[max(0, len(runs)-maxStatusRuns):]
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

// statusText returns a status comment. console is company.url.
func statusText(m statusMarker, at address, why, console string) string {
	text := fmt.Sprintf("The work of `%s` on this issue is **%s**", m.Seat, m.State)
	if m.State == stateFailed {
		text = fmt.Sprintf("The work of `%s` on this issue has **failed**", m.Seat)
	}
	if m.State == stateQueued && why != "" {
		text += ", because " + why
	}
	text += "."

	if len(m.Runs) > 0 {
		text += " " + costText(m.Runs)
	}
	if console != "" {
		query := url.Values{"handle": {m.Seat}, "conversation": {at.conversation()}}
		text += fmt.Sprintf(" [Open it in the console](<%s/#conversations?%s>).", console, query.Encode())
	}

	return text + "\n\n" + m.String()
}

func costText(costs []runCost) string {
	sum := runCost{Exact: true}
	for _, c := range costs {
		sum.MicroUSD += c.MicroUSD
		sum.Tokens += c.Tokens
		sum.Unpriced = sum.Unpriced || c.Unpriced
		sum.Known = sum.Known || c.Known
		sum.Exact = sum.Exact && c.Exact
	}

	runs := "1 run"
	if len(costs) > 1 {
		runs = fmt.Sprintf("%d runs", len(costs))
	}
	amount := fmt.Sprintf("$%.2f", budget.USD.Float(sum.MicroUSD))
	switch {
	case !sum.Known:
		return "The cost of " + runs + " is not known."
	case sum.Unpriced:
		amount = fmt.Sprintf("%d tokens", sum.Tokens)
	case amount == "$0.00" && sum.MicroUSD > 0:
		amount = "$" + budget.USD.Format(sum.MicroUSD)
	}
	if !sum.Exact {
		amount = "at least " + amount
	}

	return fmt.Sprintf("The cost of %s is %s.", runs, amount)
}
