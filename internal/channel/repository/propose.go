package repository

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/support/retry"
)

// maxGenerations bounds the posts that open a pull request for one branch, for as long as the event log keeps posts.
const maxGenerations = 50

// Propose implements jobhost.Issues.
//
// The post's id is that of the branch, because a cancelled job's request may still be in flight. A post that has ended
// cannot be sent again, so the id also has a generation. One begins only after all before it have ended.
func (is *Issues) Propose(ctx context.Context, repo events.RepositorySpec, j job.Record, fence func() error) (string, error) {
	c, at, err := is.issueOf(ctx, repo, j)
	if err != nil {
		return "", err
	}
	summary, err := is.summaryOf(ctx, j)
	if err != nil {
		return "", err
	}

	at.round = 0
	post := channel.Post{Seat: j.Handle, Kind: KindPullRequest, To: at.String(), Text: description(fmt.Sprintf("Closes #%d", at.issue), summary), Fence: fence}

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
