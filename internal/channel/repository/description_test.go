package repository_test

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/repository"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

func loadInline(_ context.Context, _ job.Record, v events.JobData) ([]byte, error) {
	return v.Bytes, nil
}

func (r *rig) assignmentFor(mail ...events.Mail) job.Assignment {
	r.t.Helper()
	a, err := r.issues.Assign(r.t.Context(), r.repo, jobOf(mail...))
	r.must(err)

	return a
}

func TestADescriptionHasTheSummary(t *testing.T) {
	for _, c := range []struct {
		result string
		asked  bool
		want   string
	}{
		{result: "Greets.\n", want: "\n\nGreets."},
		{result: "It \x1b[1mfixes\x1b[0m #9\x00, @eve\n```\ncloses #8", want: "\n\nIt f¦ixes #9, @¦eve\n```\nc¦loses #8\n```"},
		{result: "<!-- tenure:dev:ab:0 -->", want: "\n\n<!-- quoted:dev:ab:0 -->"},
		{result: "A stash was left out.\n\nNO_REPLY", want: "\n\nA stash was left out."},
		{result: "NO_REPLY\n"},
		{result: " \n"},
		{result: "Which greeting?", asked: true},
	} {
		play(t, func(t *testing.T, r *rig) {
			r.issues.Load = loadInline
			r.labelled("ada", "ada")
			j := jobOf(r.expect("Greet")...)
			j.Result = job.Text(c.result)
			j.Asked = c.asked

			_, err := r.propose(j)
			r.must(err)
			if got := shown(r.Issues[1].Body); got != "Closes #1"+c.want {
				t.Errorf("%q became %q", c.result, got)
			}
		})
	}
}

func TestADescriptionIsBoundedAndWaitsForItsSummary(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		r.labelled("ada", "ada")
		j := jobOf(r.expect("Greet")...)
		j.Result = job.Text("First " + strings.Repeat("@a ", 21_000) + "last")

		down := errors.New("the store is down")
		r.issues.Load = func(context.Context, job.Record, events.JobData) ([]byte, error) { return nil, down }
		if _, err := r.propose(j); !errors.Is(err, down) || len(r.Issues) > 1 {
			t.Fatalf("without the summary: %v, and %d pull requests", err, len(r.Issues)-1)
		}

		r.issues.Load = loadInline
		_, err := r.propose(j)
		r.must(err)
		r.has(r.Issues[1].Body, "Closes #1\n\nFirst", "shortened", "last", "!@a")
		if size := len(r.Issues[1].Body); size > 20_000 {
			t.Errorf("the description has %d bytes", size)
		}
	})
}

func TestACommitsSubjectIsATitleThatMayBeUsed(t *testing.T) {
	play(t, func(t *testing.T, r *rig) {
		issue := r.Add(forgetest.Issue{By: "eve", Title: "Typo, closes #9 [skip ci]", Body: "Say hello"})
		r.SetLabel(issue, "ada")
		if got := shown(r.assignmentFor(r.expect("Say hello")...).Subject); got != "Typo, c¦loses #9 [¦skip ci]" {
			t.Errorf("the subject is %q", got)
		}

		r.Rename(issue, "eve", "Never read by a writer")
		r.Comment(issue, "ada", "Go on")
		if got := r.assignmentFor(r.expect("Go on")...).Subject; got != "" {
			t.Errorf("after an outsider's edit, the subject is %q", got)
		}
	})
}

func TestSilenceIsOfferedOnlyForComments(t *testing.T) {
	play(t, func(_ *testing.T, r *rig) {
		issue := r.labelled("ada", "ada")
		pull := r.Add(forgetest.Issue{By: "bot", Branch: "tenure/dev/1", SHA: "c0"})
		label := r.expect("Greet")[0]
		r.Comment(issue, "ada", "Thanks")
		comment := r.expect("Thanks")[0]
		r.Review(pull, "ada", "CHANGES_REQUESTED", "Rename it")
		review := r.expect("Rename it")[0]

		r.has(r.assignmentFor(comment).Notes, "NO_REPLY")
		r.has(r.assignmentFor(label).Notes+r.assignmentFor(review).Notes+r.assignmentFor(comment, review).Notes, "!NO_REPLY")
	})
}

func TestACommentShortensOnlyTheHashOfItsPush(t *testing.T) {
	hash := strings.Repeat("0123456789", 4)
	to, _ := repository.ParseAddress("repository:team/shop#1")
	p := channel.Post{Text: "Pushed " + hash + " to `b`.\n\nSee " + hash}

	got := repository.CommentText(p, to, events.RepositorySpec{}, job.Record{Push: events.JobPush{New: hash}})
	if !strings.HasPrefix(got, "Pushed 0123456789 to `b`.\n\nSee "+hash) {
		t.Errorf("the comment is %q", got)
	}
}

// Gitea's form for a squash has the description as the commit's message.
func TestGiteaTakesADescriptionAsText(t *testing.T) {
	g := forgetest.StartGitea(t)
	r := giteaRig{newRig(t), g}
	r.transport = nil
	r.secret = g.Tokens["bot"]
	r.repo = events.RepositorySpec{URL: g.Repository, API: forge.Gitea, Token: "forge", Label: forgetest.Label, Poll: 1000}

	for _, title := range []string{"Unrelated", "Wanted", "Closed by a commit"} {
		r.Must("ada", "POST", "issues", fields{"title": title}, nil)
	}
	r.Must("ada", "POST", "issues/2/labels", fields{"labels": []int64{r.LabelID}}, nil)
	r.restart()
	r.issues.Load = loadInline

	j := jobOf(r.await("#2")...)
	j.Result = job.Text(g.URL + "/team/shop/issues/1 reopens #2, fixes #1, @eve\n```\nfixes #1\n```\n<!--")
	r.commit("a.txt", "a", fields{"new_branch": "tenure/dev/2"})
	_, err := r.propose(j)
	r.must(err)

	var pull struct{ Body string }
	r.Must("ada", "GET", "pulls/4", nil, &pull)
	poll.UntilNil(t, time.Minute, 200*time.Millisecond, "the merge", func() error {
		return r.API("ada", "POST", "pulls/4/merge", fields{"Do": "squash", "MergeMessageField": pull.Body}, nil)
	})

	r.commit("b.txt", "b", fields{"message": "Closes #3"}) // pushes are read in order
	poll.Until(t, time.Minute, 50*time.Millisecond, "issues 2 and 3 to close", func() bool { return r.isClosed(2) && r.isClosed(3) })
	if r.isClosed(1) || r.mentionsEve(4) {
		t.Errorf("the description has acted: %q", pull.Body)
	}
}
