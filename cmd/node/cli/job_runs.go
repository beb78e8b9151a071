package cli

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
)

// This file shows the issues, pull requests and costs of runs.

const (
	runFields       = ` issueUrl pullRequestUrl issueTitle usage { tokens inputTokens cachedTokens outputTokens usd exact }`
	queuedMailQuery = `query($handle: ID) { findConversations(handle: $handle, state: QUEUED, first: 100) {
  edges { node { handle unanswered { id } } } pageInfo { hasNextPage } openKnown
} }`
	queuedMailWait = 5 * time.Second
)

// numberIn returns the number at the end of the address of an issue or a pull request.
func numberIn(address *string) string {
	if address == nil {
		return none
	}

	return "#" + brief(path.Base(*address))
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

// withRuns adds the columns PR and COST.
func withRuns(l listing[apiJob]) listing[apiJob] {
	l = withColumn(l, "PR", func(j apiJob) bool { return j.PullRequestURL != nil }, func(j apiJob) string { return numberIn(j.PullRequestURL) })

	return withColumn(l, "COST", func(j apiJob) bool { return j.Usage != nil }, func(j apiJob) string { return runCostCell(j.Usage, j.Launch != nil) })
}

// about is the last cell of a job's row. The brief of a run begins with its role's prompt, and so tells no run from another.
func (j apiJob) about() string {
	if j.IssueURL == nil || j.State == model.JobStateWaiting {
		return brief(*cmp.Or(j.Title, new(j.subject())))
	}
	if j.IssueTitle == nil {
		return brief(j.Conversation)
	}

	return numberIn(j.IssueURL) + " " + brief(*j.IssueTitle)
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

// warnOfQueuedMail says how much mail has no job yet, for the seats of which the list has a running sandbox.
func warnOfQueuedMail(cmd *cobra.Command, cl *client.Client, jobs []apiJob, handle any) {
	runs := map[string]bool{}
	for _, j := range jobs {
		if j.Kind == model.JobKindSandbox && j.State == model.JobStateRunning {
			runs[j.Handle] = true
		}
	}
	if len(runs) == 0 {
		return
	}

	ctx, cancel := context.WithTimeout(cmd.Context(), queuedMailWait)
	defer cancel()
	got, unseen, err := askPart[struct {
		FindConversations struct {
			client.Page[model.ConversationStatus]
			OpenKnown bool
		}
	}](ctx, cl, queuedMailQuery, map[string]any{"handle": handle})
	if err != nil {
		warn(cmd, "how much mail waits for `concurrency` is unknown")
		return
	}

	page := got.FindConversations
	counts := map[string]int{}
	for _, s := range page.Nodes() {
		counts[s.Handle] += len(s.Unanswered)
	}

	atLeast := ""
	if unseen != nil || !page.OpenKnown || page.PageInfo.HasNextPage {
		atLeast = "at least "
	}
	for _, seat := range slices.Sorted(maps.Keys(runs)) {
		if counts[seat] > 0 || atLeast != "" {
			warn(cmd, display.Text(seat)+" has "+atLeast+display.Count(counts[seat], "mail")+" waiting for `concurrency`, or for the end of a pause or a cap")
		}
	}
}
