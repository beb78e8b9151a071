package repository

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/support/retry"
)

// maxGenerations bounds the posts that open a pull request for one branch, for as long as the event log keeps posts.
const maxGenerations = 50

// Issues implements jobhost.Issues. Its router must have a Channel.
type Issues struct {
	Forges  *forge.Clients
	Router  *channel.Router
	Records Records
	Company func() company.Company
}

// Assign implements jobhost.Issues.
func (is *Issues) Assign(ctx context.Context, repo events.RepositorySpec, j job.Record) (job.Assignment, error) {
	if _, ok := parseAddress(j.Baggage.ReplyTo); !ok {
		return job.Assignment{}, nil
	}
	c, at, err := is.issueOf(ctx, repo, j)
	if err != nil {
		return job.Assignment{}, err
	}
	t, err := is.Records.readThread(ctx, c, seatingOf(is.Company(), j.Handle, repo), at)
	if err != nil {
		return job.Assignment{}, declineIfFinal(err)
	}

	mail := mailOf(j)
	if err := decline(cmp.Or(t.whyDone(j), t.whyMerged(), t.unassignable(mail))); err != nil {
		return job.Assignment{}, err
	}

	return job.Assignment{Ref: refPrefix + t.branch, Background: t.background(mail)}, nil
}

const refPrefix = "refs/heads/"

// branchOf returns the branch that the launch of j has worked on.
func branchOf(j job.Record, at address) string {
	return cmp.Or(strings.TrimPrefix(j.Push.Ref, refPrefix), at.branch(j.Handle))
}

// Wanted implements jobhost.Issues.
func (is *Issues) Wanted(ctx context.Context, repo events.RepositorySpec, j job.Record) error {
	c, at, err := is.issueOf(ctx, repo, j)
	if err != nil {
		return err
	}

	ctx = forge.Hurry(ctx, floodedAfter)
	t, err := readStanding(ctx, c, seatingOf(is.Company(), j.Handle, repo), at, branchOf(j, at))
	if err != nil {
		return declineIfFinal(err)
	}

	unwanted := cmp.Or(t.whyMerged(), t.unwanted()) // by the job's own pull request, before another handle's is weighed
	onlyPullClosed := unwanted != "" && !t.unwantedIssue()
	if t.State != forge.Open || onlyPullClosed {
		unwanted = "the work came too late, because " + unwanted // it was wanted at its launch
	}
	if t.unwantedIssue() {
		return decline(unwanted)
	}

	_, err = t.readComments(ctx, c, t.issue, t.pull.Number)
	if err == nil {
		_, err = readOthers(ctx, c, t)
	}
	if err != nil && !errors.Is(err, forge.ErrTooLong) { // a flood must discard no work
		return declineIfFinal(err)
	}

	return decline(cmp.Or(t.whyDone(j), unwanted))
}

// whyMerged comes before unwanted, whose advice to reopen the pull request cannot be followed after a merge.
func (t *thread) whyMerged() string {
	if t.pull.State == forge.Open || t.pull.Merged.IsZero() || t.unwantedIssue() {
		return ""
	}

	return fmt.Sprintf("the pull request #%d is closed and merged; open a new issue", t.pull.Number)
}

// Propose implements jobhost.Issues.
//
// The post's id is that of the branch, because a cancelled job's request may still be in flight. A post that has ended
// cannot be sent again, so the id also has a generation. One begins only after all before it have ended.
func (is *Issues) Propose(ctx context.Context, repo events.RepositorySpec, j job.Record, fence func() error) (string, error) {
	c, at, err := is.issueOf(ctx, repo, j)
	if err != nil {
		return "", err
	}
	at.round = 0
	post := channel.Post{Seat: j.Handle, Kind: KindPullRequest, To: at.String(), Text: fmt.Sprintf("Closes #%d", at.issue), Fence: fence}

	for generation := 1; generation <= maxGenerations; generation++ {
		pull, unread := c.PullOf(forge.Hurry(ctx, floodedAfter), at.issue, branchOf(j, at))
		if pull.Number != 0 {
			return pull.URL, nil
		}
		if errors.Is(unread, forge.ErrTooLong) {
			unread = nil // the forge refuses a second open one for the same base
		}
		if err := cmp.Or(is.Wanted(ctx, repo, j), unread); err != nil {
			return "", err
		}

		post.ID = at.id(ofPull, generation)
		if url, err := is.open(ctx, post); url != "" || err != nil {
			return url, err
		}
	}

	return "", decline("too many attempts to open a pull request have failed; open one for the branch " + branchOf(j, at))
}

// open waits for the end of a post. It returns nothing if the post was begun before, because its outcome may then be outdated.
func (is *Issues) open(ctx context.Context, post channel.Post) (url string, _ error) {
	begunBefore, _, err := is.Router.Outbox.Progress(ctx, post)
	if err != nil {
		return "", err
	}

	for {
		if err := post.Fence(); err != nil {
			return "", err
		}
		again, failed := is.Router.Post(ctx, post)
		switch {
		case !again.IsZero():
			if !retry.Sleep(ctx, time.Until(again)) {
				return "", context.Cause(ctx)
			}
		case begunBefore:
			return "", nil
		case failed != nil:
			_, why, _ := strings.Cut(failed.Error(), ": ") // the outbox calls every post a reply
			return "", decline("the pull request could not be opened: " + why)
		default:
			begun, url, err := is.Router.Outbox.Progress(ctx, post)
			if err == nil && !begun {
				err = decline("the seat no longer works on this repository")
			}
			return url, err
		}
	}
}

func (is *Issues) issueOf(ctx context.Context, repo events.RepositorySpec, j job.Record) (*forge.Client, address, error) {
	at, ok := parseAddress(j.Baggage.ReplyTo)
	if !ok || !at.isIn(repo) {
		return nil, at, decline("the seat works only on the issues of " + forge.Name(repo))
	}
	c, err := is.Forges.Of(ctx, repo)

	return c, at, err
}

// decline returns nil without a reason.
func decline(why string) error {
	if why == "" {
		return nil
	}
	return &job.DeclinedError{Why: why}
}

func declineIfFinal(err error) error {
	switch {
	case errors.Is(err, forge.ErrGone):
		return decline(err.Error())
	case errors.Is(err, forge.ErrTooLong):
		return decline("the issue has too many comments or events to read; open a new one")
	}
	return err
}
