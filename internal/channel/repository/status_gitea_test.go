package repository_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/repository"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// TestGiteaStatus kills the holder after each request that writes. A kill after a read leaves the forge as one of those does.
func TestGiteaStatus(t *testing.T) {
	g := forgetest.StartGitea(t)
	r := newStatusRig(t)
	r.secret = g.Tokens["bot"]
	r.repo = events.RepositorySpec{URL: g.Repository, API: forge.Gitea, Token: "forge", Label: forgetest.Label, Poll: 1000, Status: true}

	var kill killSwitch
	takeOver := func() {
		r.stop()
		kill = killSwitch{next: http.DefaultTransport, arrives: true, dead: new(atomic.Bool), at: func(r *http.Request) bool { return r.Method != http.MethodGet }}
		r.transport = kill
		r.restart()
	}
	shows := func(issue int, state string) (comments []forge.Comment) {
		t.Helper()
		poll.Until(t, time.Minute, 50*time.Millisecond, "the holder writes "+state, kill.dead.Load)
		takeOver()

		g.Must("ada", "GET", fmt.Sprintf("issues/%d/comments", issue), nil, &comments)
		if len(comments) != 1 || !repository.IsStatus(comments[0], "bot") || !strings.Contains(comments[0].Body, state) {
			t.Fatalf("issue %d has the comments %+v, want one status that says %q", issue, comments, state)
		}

		return comments
	}

	g.Must("ada", "POST", "issues", fields{"title": "Greet", "labels": []int64{g.LabelID}}, nil)
	takeOver()
	shows(1, "**queued**")
	j := r.launch(r.take("Greet")[0])
	running := shows(1, "**running**")[0]

	g.Must("ada", "PATCH", "issues/1", fields{"state": "closed"}, nil)
	r.stop()
	r.end(j, events.JobDone, events.JobCompleted)
	takeOver()
	shows(1, "**finished**")

	// The poller relies on a text that comes back as it was written, and on the status for a deleted comment.
	r.stop()
	c, err := (&forge.Clients{Secret: r.pollers.Forges.Secret}).Of(t.Context(), r.repo)
	r.must(err)
	text := repository.StatusText("dev", "https://tenure.example")
	r.must(c.EditComment(t.Context(), running.ID, text))
	if comments, err := c.Comments(t.Context(), 1); err != nil || comments[0].Body != text {
		t.Errorf("got %+v and %v, want %q", comments, err, text)
	}

	g.Must("ada", "DELETE", fmt.Sprint("issues/comments/", running.ID), nil, nil)
	if err := c.EditComment(t.Context(), running.ID, text); forge.Status(err) != http.StatusNotFound {
		t.Errorf("the edit of a deleted comment returns %v", err)
	}
}
