package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/support/shorten"
	"github.com/seat-tenure/tenure/plain"
)

// This file shows the issues, pull requests and costs of runs. A node of an earlier release sends no title and no usage.

const (
	runFields       = ` issueUrl pullRequestUrl issueTitle usage { tokens inputTokens cachedTokens outputTokens usd exact }`
	queuedMailQuery = `query($handle: ID) { findConversations(handle: $handle, state: QUEUED, first: 100) {
  edges { node { handle unanswered { id } } } pageInfo { hasNextPage } openKnown
} }`
	queuedMailUnknown = "how much mail waits for `concurrency` is unknown"
	queuedMailWait    = 5 * time.Second
	maxShownTitle     = 48 // characters in a list
)

// cut is brief with another limit.
func cut(text string, characters int) string {
	return plain.Text(shorten.FitRunes(strings.Join(strings.Fields(text), " "), max(characters, 20)))
}

// numberIn returns the number at the end of the address of an issue or a pull request.
func numberIn(address *string) string {
	if address == nil {
		return none
	}

	return "#" + cut(path.Base(*address), 20)
}

// runCostCell shows dollars, or else tokens. A tilde says that the figure is not exact.
func runCostCell(u *model.JobUsage, launched bool) string {
	switch {
	case u == nil && launched:
		return unknown
	case u == nil:
		return none
	}

	cost := fmt.Sprint(u.Tokens, " tokens")
	if u.Usd != nil {
		cost = "$" + dollarsCell(*u.Usd, false)
	}
	if !u.Exact {
		return "~" + cost
	}

	return cost
}

// usageRows are those of a job or a conversation that is shown in full.
func usageRows(u *model.JobUsage) [][]string {
	if u == nil {
		return nil
	}

	cost := "unknown, since some of the tokens have no price"
	if u.Usd != nil {
		cost = runCostCell(u, true)
	}
	tokens := fmt.Sprintf("%d: %d input, of which %d cached, and %d output", u.Tokens, u.InputTokens, u.CachedTokens, u.OutputTokens)
	if !u.Exact {
		tokens += "; not exact"
	}

	return [][]string{{"cost", cost}, {"tokens", tokens}}
}

// withColumn adds a column before the last one, if any of the items has a value for it.
func withColumn[T any](l listing[T], name string, has func(T) bool, value func(T) string) listing[T] {
	if !slices.ContainsFunc(l.items, has) {
		return l
	}

	at := len(l.header) - 1
	row := l.row
	l.header = slices.Insert(l.header, at, name)
	l.row = func(item T) []string { return slices.Insert(row(item), at, value(item)) }

	return l
}

// withRuns adds the columns PR and COST. If all jobs are on issues, it makes room by leaving out KIND, and FOR, which is empty.
func withRuns(l listing[apiJob]) listing[apiJob] {
	l = withColumn(l, "PR", func(j apiJob) bool { return j.PullRequestURL != nil }, func(j apiJob) string { return numberIn(j.PullRequestURL) })
	l = withColumn(l, "COST", func(j apiJob) bool { return j.Usage != nil }, func(j apiJob) string { return runCostCell(j.Usage, j.Launch != nil) })
	if len(l.items) == 0 || slices.ContainsFunc(l.items, func(j apiJob) bool { return j.IssueURL == nil || j.To != nil }) {
		return l
	}

	for _, name := range []string{"KIND", "FOR"} {
		at := slices.Index(l.header, name)
		row := l.row
		l.header = slices.Delete(l.header, at, at+1)
		l.row = func(j apiJob) []string { return slices.Delete(row(j), at, at+1) }
	}

	return l
}

// about is the last cell of a job's row. The brief of a run begins with its role's prompt, and so tells no run from another.
func (j apiJob) about() string {
	if j.IssueURL == nil || j.State == model.JobStateWaiting {
		return brief(*cmp.Or(j.Title, new(j.subject())))
	}
	if j.IssueTitle == nil {
		return brief(j.Conversation)
	}

	return numberIn(j.IssueURL) + " " + cut(*j.IssueTitle, maxShownTitle)
}

// addRun adds the rows of a job that has been launched.
func addRun(add func(name, value string), j apiJob) {
	for _, row := range usageRows(j.Usage) {
		add(row[0], row[1])
	}
	if j.Usage == nil && j.Launch != nil {
		add("cost", unknown)
	}
	if j.Ran != nil {
		add("ran", humanISO(j.Ran))
	}
	if j.Retries > 0 {
		add("retries", fmt.Sprint(j.Retries))
	}

	c := j.Checkpoint
	if c == nil {
		return
	}

	saved := "none is stored"
	if c.SavedAt != nil {
		saved = "saved at " + utc(c.SavedAt)
	}
	add("checkpoint", saved)
	add("skipped", *cmp.Or(c.Skipped, new("")))
	if c.ContinuedFrom != nil {
		add("continued", "from the checkpoint of "+utc(c.ContinuedFrom))
	}
}

// warnOfQueuedMail says how much mail has no job yet. handle is nil for all seats.
func warnOfQueuedMail(cmd *cobra.Command, cl *client.Client, handle any) {
	ctx, cancel := context.WithTimeout(cmd.Context(), queuedMailWait)
	defer cancel()

	got, unseen, err := askPart[struct {
		FindConversations struct {
			client.Page[listedConversation]
			OpenKnown bool
		}
	}](ctx, cl, queuedMailQuery, map[string]any{"handle": handle})
	if err != nil {
		warn(cmd, queuedMailUnknown)
		return
	}

	page := got.FindConversations
	counts := map[string]int{}
	for _, s := range page.Nodes() {
		if len(s.Unanswered) > 0 {
			counts[s.Handle] += len(s.Unanswered)
		}
	}

	var seats []string
	for _, seat := range slices.Sorted(maps.Keys(counts)) {
		seats = append(seats, plain.Count(counts[seat], "mail")+" for "+plain.Text(seat))
	}

	const waits = "waiting for `concurrency`, or for a seat that starts nothing: "
	whole := unseen == nil && page.OpenKnown && !page.PageInfo.HasNextPage
	switch {
	case len(seats) == 0 && whole:
	case len(seats) == 0:
		warn(cmd, queuedMailUnknown)
	case whole:
		warn(cmd, waits+strings.Join(seats, ", "))
	default:
		warn(cmd, waits+"at least "+strings.Join(seats, ", "))
	}
}
