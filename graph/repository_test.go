package graph_test

import (
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

const issue12 = "team/shop#12"

func linksOf(key string) string {
	return fmt.Sprintf(`{ conversation(handle: "ada", conversation: %q) { issueUrl pullRequestUrl } }`, key)
}

func shopSandbox() *events.SandboxSpec {
	return &events.SandboxSpec{Repository: &events.RepositorySpec{URL: "https://git.example/git/Team/shop"}}
}

func TestAConversationLinksToItsIssueAndPullRequest(t *testing.T) {
	for name, c := range map[string]struct{ key, replied, want string }{
		"an issue":           {issue12, "http://h/13", `"https://git.example/git/Team/shop/issues/12","pullRequestUrl":"http://h/13"`},
		"no pull request":    {issue12, "", `/12","pullRequestUrl":null`},
		"no web address":     {issue12, "javascript://h/%0aalert(1)", `/12","pullRequestUrl":null`},
		"another repository": {"am/shop#12", "http://h/13", `null,"pullRequestUrl":null`},
		"no number":          {issue12 + "/..", "http://h/13", `null,"pullRequestUrl":null`},
	} {
		atDesk(t, name, "read", func(d *desk) {
			d.complete(mailIn(c.key, "m"), "", func(e *events.TurnCompleted) { e.Reply = fmt.Appendf(nil, `{"pull_request":%q}`, c.replied) })
			d.complete(mailIn(c.key, "n"), "a later reply")
			d.want(linksOf(c.key), `null,"pullRequestUrl":null`)

			d.w.company.Roles[0].Sandbox = shopSandbox()
			d.want(linksOf(c.key), c.want)
			d.want(`{ findConversations(handle: "ada") { edges { node { issueUrl pullRequestUrl } } } }`, c.want)
		})
	}
}

func TestAJobShowsItsPush(t *testing.T) {
	atDesk(t, "", "read", func(d *desk) {
		j := &job.Record{
			Handle: "ada", Key: events.RowKey("1"), Kind: events.JobSandbox, State: events.JobRunning, Created: start, Since: start,
			Conversation: issue12, Spec: shopSandbox(),
		}
		d.jobs.all = append(d.jobs.all, j)
		query := fmt.Sprintf(`{ job(id: %q) { issueUrl pullRequestUrl push { branch startCommit commit publishing pushed } } }`, j.ID())
		d.want(query, `/issues/12","pullRequestUrl":null,"push":null`)

		j.Push = events.JobPush{Ref: "refs/heads/tenure/ada/12", Start: "a1", New: "b2", Due: true, Pushed: true, PullRequest: "https://h/13"}
		d.want(query, `"https://h/13","push":{"branch":"tenure/ada/12","startCommit":"a1","commit":"b2","publishing":true,"pushed":true}`)
		d.want(linksOf(issue12), `"pullRequestUrl":"https://h/13"`)

		j.State = events.JobReady
		d.want(query, `"publishing":false`)
	})
}
