package repository

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

// KindPullRequest is the kind of the post that opens a pull request. Its text is that request's body; see also proposalOf.
const KindPullRequest = "pull_request"

const (
	sendTimeout  = 15 * time.Second
	postInterval = time.Second      // GitHub allows 80 a minute
	clockMargin  = time.Hour        // by which the forge's clock may be behind a node's
	floodedAfter = 25 * time.Second // then finished work stops waiting for an issue's history
	seekPullFor  = 30 * time.Minute // then the issue gets a comment whose pull request cannot be looked up
	pushLag      = time.Minute      // for which GitHub may refuse a pull request because it has yet to see the push
)

// Channel posts comments, and opens pull requests. The id of a message is its web address.
type Channel struct {
	channel.Defaults

	Forges  *forge.Clients
	Company func() company.Company
	// Job reads the event log, because a retirement posts the replies of a seat whose memory no node holds. It fails
	// with events.ErrNotFound for an unknown job.
	Job func(ctx context.Context, handle, id string) (job.Record, error)
}

// Traits implements channel.Channel.
func (*Channel) Traits() channel.Traits {
	return channel.Traits{
		Scheme: scheme, Name: "the repository", Resend: channel.LookUp, Timeout: sendTimeout,
		Advice: "check the token of the seat's repository, that the issue still exists, and that its author has not blocked the bot",
	}
}

// Audience implements channel.Channel.
func (*Channel) Audience(role company.Role, to string) string {
	if repo := repositoryOf(role); repo == nil || !placeOf(to).isIn(*repo) {
		return ""
	}
	return "a comment on the issue or its pull request, where everybody who can see the repository can read it"
}

// Pace implements channel.Channel.
func (ch *Channel) Pace(to string) (string, time.Duration) {
	at := placeOf(to)
	for _, role := range ch.Company().Roles {
		if repo := repositoryOf(role); repo != nil && repo.API == forge.GitHub && at.isIn(*repo) {
			return at.repository, postInterval
		}
	}
	return "", 0
}

// settings returns the seat's current ones, so that a correction reaches a waiting post, unless they are for another repository.
func (ch *Channel) settings(p channel.Post) *events.RepositorySpec {
	began := repositoryOf(p.Role)
	role, _ := ch.Company().Role(p.Seat)
	if current := repositoryOf(role); current != nil && current.URL == began.URL {
		return current
	}
	return began
}

// Prepare implements channel.Channel.
func (ch *Channel) Prepare(ctx context.Context, p channel.Post) error {
	_, err := ch.Forges.Token(ctx, *ch.settings(p))
	return classify(err)
}

// A target is where a post goes.
type target struct {
	address
	ended  job.Record // the job whose last word the post is; other posts answer nothing
	client *forge.Client
	pull   forge.Pull
	unread error // why pull is not known
}

func (ch *Channel) targetOf(ctx context.Context, p channel.Post) (to target, err error) {
	to.address, _ = parseAddress(p.To) // Audience has accepted it
	if to.ended, err = ch.endedBy(ctx, p); err != nil {
		return to, err
	}
	if to.client, err = ch.Forges.Of(ctx, *ch.settings(p)); err != nil {
		return to, err
	}
	if _, err := to.client.Issue(ctx, to.issue); err != nil {
		return to, err
	}
	to.pull, to.unread = to.client.PullOf(ctx, to.issue, branchOf(to.ended, to.address))

	return to, nil
}

// endedBy returns the job whose last word a post is. Without one, the record has only the seat's handle.
func (ch *Channel) endedBy(ctx context.Context, p channel.Post) (job.Record, error) {
	if id, last := strings.CutSuffix(p.ID, job.FinishedID("")); last {
		if j, err := ch.Job(ctx, p.Seat, id); !errors.Is(err, events.ErrNotFound) {
			return j, err
		}
	}

	return job.Record{Handle: p.Seat}, nil
}

// Send implements channel.Channel.
func (ch *Channel) Send(ctx context.Context, p channel.Post) (string, error) {
	if time.Since(p.Since) >= floodedAfter {
		ctx = forge.Hurry(ctx, sendTimeout/5) // an attempt reads up to four such lists
	}

	if at, ok := parseJobAddress(p.To); ok {
		return ch.sendProposal(ctx, p, at)
	}
	if p.Kind == KindPullRequest {
		return ch.openPull(ctx, p)
	}
	if p.Kind == KindStatus {
		return ch.sendStatus(ctx, p)
	}

	to, err := ch.targetOf(ctx, p)
	if err == nil && job.IsRepeat(to.ended) {
		return p.To, nil
	}

	useIssue := forge.MayBeFlood(to.unread) && time.Since(p.Since) >= seekPullFor
	if !useIssue {
		err = cmp.Or(err, to.unread)
	}
	if err = cmp.Or(err, mayStillSend(ctx, p)); err != nil {
		return "", channel.NotSent(classify(err))
	}

	text := commentText(p, to.address, *ch.settings(p), to.ended)
	comment, err := to.client.AddComment(ctx, cmp.Or(to.pull.Number, to.issue), text)

	return comment.URL, classify(err)
}

func (ch *Channel) openPull(ctx context.Context, p channel.Post) (string, error) {
	repo := ch.settings(p)
	at, _ := parseAddress(p.To)
	c, err := ch.Forges.Of(ctx, *repo)
	if err != nil {
		return "", channel.NotSent(classify(err))
	}
	base, err := c.Base(ctx)
	if err != nil {
		return "", channel.NotSent(classify(err))
	}

	t, err := readStanding(ctx, c, seating{seat: p.Seat, label: repo.Label}, at, at.branch(p.Seat))
	if err != nil {
		return "", channel.NotSent(classify(err))
	}
	title, err := readTitle(ctx, c, t)
	switch err = cmp.Or(err, mayStillSend(ctx, p)); {
	case err != nil:
		return "", channel.NotSent(classify(err))
	case t.pull.Number != 0:
		return t.pull.URL, nil
	case t.unwanted() != "":
		return "", channel.Permanent(errors.New(t.unwanted()))
	}

	pull, err := c.AddPull(ctx, base, at.branch(p.Seat), title, p.Text)

	return pull.URL, classifyOpening(err, p)
}

// classifyOpening is classify for the request that opens a pull request.
func classifyOpening(err error, p channel.Post) error {
	hidden := isDuplicate(err) && time.Since(p.Since) >= seekPullFor // a flood can hide it from every retry
	mayLag := forge.Status(err) == http.StatusUnprocessableEntity && time.Since(p.Since) < pushLag
	if (isFinal(err) && !mayLag) || hidden {
		return channel.Permanent(err)
	}

	return classify(err)
}

// isFinal reports whether a pull request was refused because of its branch, which is gone or has no changes. The token has
// just read the repository, so a 404 is not about that.
func isFinal(err error) bool {
	status := forge.Status(err)
	if status == http.StatusUnprocessableEntity { // GitHub has no code for these two
		return !isDuplicate(err) && !strings.Contains(err.Error(), "too quickly")
	}
	return status == http.StatusNotFound
}

// isDuplicate reports whether a pull request was refused because one is open for the same base and branch.
func isDuplicate(err error) bool {
	status := forge.Status(err)
	return status == http.StatusConflict || status == http.StatusUnprocessableEntity && strings.Contains(err.Error(), "already exists")
}

// mayStillSend is asked between the reads of an attempt and its write. A process that was frozen may run before its timers do.
func mayStillSend(ctx context.Context, p channel.Post) error {
	if deadline, ok := ctx.Deadline(); ok && !time.Now().Before(deadline) {
		return fmt.Errorf("the forge has answered too slowly: %w", context.DeadlineExceeded)
	}
	if p.Fence == nil {
		return nil
	}
	return p.Fence()
}

// Find implements channel.Channel.
func (ch *Channel) Find(ctx context.Context, p channel.Post) (string, error) {
	if at, ok := parseJobAddress(p.To); ok {
		return ch.findProposal(ctx, p, at)
	}
	if p.Kind == KindStatus {
		return ch.findStatus(ctx, p)
	}

	to, err := ch.targetOf(ctx, p)
	if err != nil {
		return "", classify(err)
	}
	if p.Kind == KindPullRequest {
		return to.pull.URL, unsearched(to.unread)
	}

	bot, err := to.client.Self(ctx)
	if err != nil {
		return "", classify(err)
	}

	isPost := func(c forge.Comment) bool {
		_, m := cutMarker(c.Body)
		return c.User.Login == bot && m.post == p.Key()
	}

	// The pull request may have been opened since the attempt, so the issue is searched too.
	unread := to.unread
	for _, number := range []int{to.pull.Number, to.issue} {
		if number == 0 {
			continue
		}

		c, err := to.client.FindComment(ctx, number, p.Since.Add(-clockMargin), isPost)
		if c != nil {
			return cmp.Or(c.URL, p.To), nil
		}
		if err != nil && !forge.MayBeFlood(err) {
			return "", classify(err)
		}
		unread = cmp.Or(unread, err)
	}

	return "", unsearched(unread)
}

// unsearched is classify for a list of an issue that could be read itself.
func unsearched(err error) error {
	if forge.MayBeFlood(err) {
		return channel.Unsearchable(err)
	}
	return classify(err)
}

// classify marks an error for the outbox.
func classify(err error) error {
	if limit, ok := errors.AsType[*forge.LimitError](err); ok {
		return channel.RetryAfter(channel.NotSent(&health.Error{Err: err, Status: "rate limit"}), time.Until(limit.Until))
	}
	if refused, ok := errors.AsType[*forge.RefusedError](err); ok { // an operator has a day to mend it
		return channel.NotSent(&health.Error{Err: err, Status: refused.Problem})
	}
	if errors.Is(err, forge.ErrGone) || errors.Is(err, forge.ErrBlocked) {
		return channel.Permanent(err)
	}

	return err
}
