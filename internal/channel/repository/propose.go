package repository

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// maxGenerations bounds the posts that open a pull request for one branch, for as long as the event log keeps posts.
const maxGenerations = 50

// An opening says which pull request a job needs.
type opening struct {
	issue    int // 0 for a proposal
	branch   string
	to, text string // of the post
	id       func(kind string, generation any) string
}

func (is *Issues) openingOf(ctx context.Context, repo events.RepositorySpec, j job.Record) (*forge.Client, opening, error) {
	summary, err := is.summaryOf(ctx, j)
	if err != nil {
		return nil, opening{}, err
	}
	if job.IsProposal(j) {
		o, err := is.proposalOf(ctx, repo, j, summary)
		if err != nil {
			return nil, o, err
		}
		c, err := is.Forges.Of(ctx, repo)

		return c, o, err
	}

	c, at, err := is.issueOf(ctx, repo, j)
	if err != nil {
		return nil, opening{}, err
	}
	at.round = 0
	text := description(fmt.Sprintf("Closes #%d", at.issue), summary)

	return c, opening{issue: at.issue, branch: branchOf(j, at), to: at.String(), text: text, id: at.id}, nil
}

// Propose implements coding.Issues.
//
// The post's id is that of the branch, because a cancelled job's request may still be in flight. A post that has ended
// cannot be sent again, so the id also has a generation. One begins only after all before it have ended.
func (is *Issues) Propose(ctx context.Context, repo events.RepositorySpec, j job.Record, fence func() error) (string, error) {
	c, o, err := is.openingOf(ctx, repo, j)
	if err != nil {
		return "", err
	}
	post := channel.Post{Seat: j.Handle, Kind: KindPullRequest, To: o.to, Text: o.text, Fence: fence}

	for generation := 1; generation <= maxGenerations; generation++ {
		pull, unread := c.PullOf(forge.Hurry(ctx, floodedAfter), o.issue, o.branch)
		if pull.Number != 0 {
			return pull.URL, nil
		}
		if errors.Is(unread, forge.ErrTooLong) {
			unread = nil // the forge refuses a second open one for the same base
		}
		if err := cmp.Or(is.Wanted(ctx, repo, j), unread); err != nil {
			return "", err
		}

		post.ID = o.id(ofPull, generation)
		url, begunBefore, err := is.open(ctx, post)
		if err != nil {
			return "", err
		}
		outdated := begunBefore && o.issue != 0 // a proposal's is its job's own, even if it can no longer be found
		if url != "" && !outdated {
			return url, nil
		}
	}

	return "", decline("too many attempts to open a pull request have failed; open one for the branch " + o.branch)
}

// open waits for the end of a post. If that was begun before, its outcome may be outdated, and so its failure is no error.
func (is *Issues) open(ctx context.Context, post channel.Post) (url string, begunBefore bool, _ error) {
	begunBefore, _, err := is.Router.Outbox.Progress(ctx, post)
	if err != nil {
		return "", false, err
	}

	for {
		if err := post.Fence(); err != nil {
			return "", begunBefore, err
		}
		again, failed := is.Router.Post(ctx, post)
		switch {
		case !again.IsZero():
			if !retry.Sleep(ctx, time.Until(again)) {
				return "", begunBefore, context.Cause(ctx)
			}
		case failed != nil && !begunBefore:
			_, why, _ := strings.Cut(failed.Error(), ": ") // the outbox calls every post a reply
			return "", false, decline("the pull request could not be opened: " + why)
		default:
			begun, url, err := is.Router.Outbox.Progress(ctx, post)
			if err == nil && !begun {
				err = decline("the seat no longer works on this repository")
			}
			return url, begunBefore, err
		}
	}
}
