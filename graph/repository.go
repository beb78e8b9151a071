package graph

import (
	"cmp"
	"context"
	"encoding/json"
	"net/url"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

// pullRequestTurns is how many turns are searched for a conversation's pull request. Each job takes two.
const pullRequestTurns = 20

// issueKey matches the conversation of an issue, OWNER/NAME#N.
var issueKey = lazy.Regexp(`^([^/#]+/[^/#]+)#([1-9]\d*)$`)

// whyOf returns the API's why of a job. Every client shows that, so no run that has lost its changes looks like a plain success.
func whyOf(j job.Record) string {
	if job.TimerNeedsRetry(j) { // not in j.Why, which the agent would read
		return "it was restored from a backup, and a person may have ended it since; unless you retry it first, it is stuck when its wait ends"
	}

	why := cmp.Or(j.Failure, j.Why)
	if !j.Discarded {
		return why
	}

	return strings.TrimSpace(why + "\n" + outcome.ChangesDiscarded + " " + outcome.HowToKeepChanges)
}

// issueURL returns nil unless the conversation is that of an issue in the sandbox's repository.
func issueURL(spec *events.SandboxSpec, key string) *string {
	if spec == nil || spec.Repository == nil {
		return nil
	}

	parts := issueKey.FindStringSubmatch(strings.ToLower(key)) // forges ignore case
	if parts == nil || !strings.HasSuffix(strings.ToLower(spec.Repository.URL), "/"+parts[1]) {
		return nil
	}
	return webLink(spec.Repository.URL + "/issues/" + parts[2])
}

// webLink returns nil for what a client must not offer as a link. A forge chooses the address of a pull request.
func webLink(address string) *string {
	u, err := url.Parse(address)
	if err != nil || u.Host == "" || u.User != nil {
		return nil
	}
	if u.Scheme != "http" && u.Scheme != "https" {
		return nil
	}
	return new(u.String())
}

func pushOf(j job.Record) *model.JobPush {
	p := j.Push
	if p.Ref == "" {
		return nil
	}
	return &model.JobPush{
		Branch: strings.TrimPrefix(p.Ref, "refs/heads/"), StartCommit: p.Start, Commit: text(p.New),
		Publishing: p.Due && j.State == events.JobRunning, Pushed: p.Pushed,
	}
}

// linkToForge adds a conversation's issue and pull request. ofJob is the pull request of its open job, or "".
func (q queryResolver) linkToForge(ctx context.Context, c *model.ConversationStatus, ofJob string) error {
	key := orZero(c.Conversation)
	var proposes bool
	if q.deps.Company != nil {
		now, _ := q.deps.Company.Company()
		role, _ := now.Role(c.Handle)
		c.IssueURL = issueURL(role.Sandbox, key)
		proposes = key != "" && role.Sandbox != nil && role.Sandbox.Repository != nil && role.Sandbox.Repository.Propose
	}

	c.PullRequestURL = webLink(ofJob)
	if c.PullRequestURL != nil || (c.IssueURL == nil && !proposes) { // other roles' agents write their replies themselves
		return nil
	}
	if !selects(ctx, "pullRequestUrl") && !selects(ctx, "edges.node.pullRequestUrl") {
		return nil
	}

	return q.deps.viewTurns(ctx, func(v conversation.View) error {
		page, err := v.Turns(projections.TurnFilter{Handle: c.Handle, Conversation: key}, 0, pullRequestTurns)
		c.PullRequestURL = pullRequestIn(page.Items)
		return err
	})
}

// pullRequestIn returns the first pull request that the turns' replies name.
func pullRequestIn(turns []projections.Completion) *string {
	for _, c := range turns {
		var reply struct {
			PullRequest string `json:"pull_request"`
		}
		if json.Unmarshal(c.Reply, &reply) == nil && reply.PullRequest != "" {
			return webLink(reply.PullRequest)
		}
	}
	return nil
}
