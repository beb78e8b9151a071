package node_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

func (d *publishingDesk) ask() {
	d.t.Helper()
	d.exit(firstIssue, sandbox.Status{Stdout: "fix", Question: "Which cart?"})
	d.expectState("WAITING")
	d.expectIssue("asked summary", `"asked":"Which cart\?","summary":"Which cart\?"`)
	d.graphql(`{findConversations(state: DONE) {waiting}}`, `"waiting":1`)
}

func TestAQuestionOnAnIssueWaitsUntilItEnds(t *testing.T) {
	for name, end := range map[string]func(*publishingDesk){
		"answered": func(d *publishingDesk) {
			d.comment()
			d.expectIssue("state asked", `"WORKING","asked":null`)
			d.exit(firstIssue, sandbox.Status{Stdout: "more"})
		},
		"closed":      func(d *publishingDesk) { d.hub.Change(d.issue, func() { d.issue.Closed = true }) },
		"deleted":     func(d *publishingDesk) { d.hub.Change(d.issue, func() { d.issue.Deleted = true }) },
		"no label":    func(d *publishingDesk) { d.hub.Change(d.issue, func() { d.issue.Labels = nil }) },
		"pull closed": func(d *publishingDesk) { d.hub.Do(func() { d.hub.Issues[1].Closed = true }) },
	} {
		t.Run(name, func(t *testing.T) {
			atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
				d.ask()
				end(d)
				d.expectState("DONE")
				d.graphql(`{findConversations {waiting edges {node {asked}}}}`, `"waiting":0.*"asked":null`)
			})
		})
	}
}

func TestAQuestionOutlastsItsNodeAndAnUnreadableForge(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		d.ask()
		d.hub.Do(func() {
			if comment := d.hub.Issues[1].Comments[0].Text; !strings.Contains(comment, "Which cart?\n\nThe agent waits for an answer") {
				t.Errorf("the comment is %q", comment)
			}
			d.issue.Closed = true
			d.hub.Fail["/issues/1"] = http.StatusBadGateway
		})
		d.expectReply(firstIssue, `Which cart?"`)

		d.node.twin.Kill()
		d.Advance(time.Minute)
		d.node = d.join("a", "0")
		d.Advance(time.Minute)
		d.expectState("WAITING")

		d.hub.Do(func() { clear(d.hub.Fail) })
		d.expectState("DONE")
	})
}
