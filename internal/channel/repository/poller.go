package repository

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

const (
	issueTimeout  = 2 * time.Minute
	pollsPerCheck = 10 // of the token's rights and the label
)

// A poller turns what happens in one seat's repository into mail, for one tenure.
type poller struct {
	*Pollers
	seat    string
	epoch   uint64
	revised chan struct{}
	unread  atomic.Pointer[string]

	// Only run uses these.
	had          history
	repo         *events.RepositorySpec
	seating      seating
	client       *forge.Client
	unchecked    int // polls until the next forge.Clients.Check
	watches      map[int]*watch
	statuses     statuses
	mentionUntil time.Time // see readMentionUntil
	crowded      time.Time // when the open pull requests were last too many to list
	refreshed    time.Time // when a quiet thread last became due
}

func (p *poller) run(ctx context.Context) {
	for ctx.Err() == nil {
		p.use(p.repository(p.seat))

		var next <-chan time.Time
		var err error
		if p.repo != nil {
			err = p.poll(ctx)
			next = time.After(p.interval())
		}
		if ctx.Err() == nil {
			p.report(err)
		}

		select {
		case <-next:
		case <-p.revised:
		case <-ctx.Done():
		}
	}
}

func (p *poller) interval() time.Duration {
	return max(p.repo.Poll.Duration(), time.Second)
}

func (p *poller) use(repo *events.RepositorySpec) {
	var s seating
	if repo != nil {
		s = seatingOf(p.Company(), p.seat, *repo)
	}
	if reflect.DeepEqual(repo, p.repo) && reflect.DeepEqual(s, p.seating) {
		return
	}

	if repo == nil || p.repo == nil || repo.URL != p.repo.URL {
		p.watches = map[int]*watch{}
		p.statuses = statuses{} // on another forge, the id of a comment may be anybody's
	}
	p.repo = repo
	p.seating = s
	p.client = nil
}

// connect has everything read again after a change of the settings, the secret or the repository's seats. It fails while the seat
// could not publish its work, which would be paid for in vain.
func (p *poller) connect(ctx context.Context) error {
	client, err := p.Forges.Of(ctx, *p.repo)
	if err != nil {
		return err
	}
	if client != p.client {
		if p.mentionUntil, err = p.readMentionUntil(ctx); err != nil {
			return err
		}

		p.client = client
		p.unchecked = 0
		for _, w := range p.watches {
			*w = watch{round: w.round}
		}
	}

	if p.unchecked > 0 {
		p.unchecked--
		return nil
	}

	p.had.prune(time.Now())
	err = p.Forges.Check(ctx, *p.repo)
	if errors.As(err, new(*forge.RefusedError)) {
		return err
	}
	if err == nil { // otherwise it cannot tell, and the next poll asks again
		p.unchecked = pollsPerCheck - 1
	}

	return nil
}

// poll returns the failures that concern all issues. Those of one issue are kept in its watch.
func (p *poller) poll(ctx context.Context) error {
	if err := p.connect(ctx); err != nil {
		return err
	}
	if err := p.client.NoteTexts(ctx, p.interval()+issueTimeout); err != nil {
		return err
	}

	issues, err := p.labelled(ctx)
	if err != nil {
		return err
	}
	var pulls map[string]time.Time
	if slices.ContainsFunc(issues, func(i forge.Issue) bool { return i.Pull == nil }) {
		if pulls, err = p.openPulls(ctx); err != nil {
			return err
		}
	}

	before := p.watches
	p.watches = make(map[int]*watch, len(issues))
	for _, issue := range issues {
		w := cmp.Or(before[issue.Number], new(watch))
		branch := cmp.Or(w.branch, p.addressOf(issue.Number).branch(p.seat))
		w.see(stamp{issue.Updated.Unix(), pulls[branch].Unix()}, time.Now())
		p.watches[issue.Number] = w
	}
	p.refreshQuiet(time.Now())

	for _, issue := range issues {
		if err := p.visit(ctx, p.addressOf(issue.Number), p.watches[issue.Number]); err != nil {
			return err
		}
	}

	if err := p.endUnwanted(ctx); err != nil {
		return err
	}

	return p.showStatus(ctx)
}

// labelled lists the labelled issues, and the labelled pull requests that are not the bot's.
func (p *poller) labelled(ctx context.Context) ([]forge.Issue, error) {
	bot, err := p.client.Self(ctx)
	if err != nil {
		return nil, err
	}
	issues, err := p.client.Labelled(ctx, p.repo.Label)

	return slices.DeleteFunc(issues, func(i forge.Issue) bool { return i.Pull != nil && i.User.Login == bot }), err
}

// openPulls makes all threads due on a timer while the list is too long. Anybody can fill it from a fork.
func (p *poller) openPulls(ctx context.Context) (pulls map[string]time.Time, err error) {
	if time.Since(p.crowded) >= crowdedPause {
		pulls, err = p.client.OpenPulls(ctx)
	}
	if !errors.Is(err, forge.ErrTooLong) {
		return pulls, err
	}

	p.crowded = time.Now()
	for _, w := range p.watches {
		w.read = time.Time{}
	}

	return pulls, nil
}

// refreshQuiet makes the thread due that was read longest ago. Some changes, such as those of rights, move no stamp.
func (p *poller) refreshQuiet(now time.Time) {
	quiet := slices.DeleteFunc(slices.Collect(maps.Values(p.watches)), func(w *watch) bool { return w.read.IsZero() || now.Sub(w.read) < quietTime })
	if len(quiet) > 0 && now.Sub(p.refreshed) >= quietPause {
		slices.MinFunc(quiet, func(a, b *watch) int { return a.read.Compare(b.read) }).read = time.Time{}
		p.refreshed = now
	}
}

func (p *poller) addressOf(issue int) address {
	return address{repository: forge.Name(*p.repo), issue: issue}
}

// mustWait reports whether an error is a rate limit or the fleet's own, and so no fault of an issue or the repository.
func mustWait(err error) bool {
	return errors.Is(err, errFleet) || errors.As(err, new(*forge.LimitError))
}

// visit reads what is due of one issue.
func (p *poller) visit(ctx context.Context, at address, w *watch) (err error) {
	now := time.Now()
	if now.Before(w.rest) && (!w.restsForSize() || !p.worksOn(at)) { // or talk would delay a stop
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, issueTimeout)
	defer cancel()

	sent := false
	if w.threadDue(now) {
		_, sent, err = p.readMail(limited, at, w)
	}
	if err == nil && !sent && w.checksDue(now) {
		err = p.readChecks(limited, at, w)
	}

	if mustWait(err) || ctx.Err() != nil {
		return cmp.Or(err, ctx.Err())
	}
	if err != nil && w.failure == nil {
		p.Log.Warn("repository_issue_unread", "seat", p.seat, "issue", at.issue, "err", err, "do", "if this lasts, close the issue and open a new one")
	}
	w.ended(err, p.interval(), time.Now())

	return nil
}

// readMail reads a thread, and sends what people have asked for.
func (p *poller) readMail(ctx context.Context, at address, w *watch) (_ *thread, sent bool, _ error) {
	began := time.Now()
	w.read = time.Time{}
	s := p.seating
	s.mentionUntil = p.mentionUntil
	t, err := p.Records.readThread(ctx, p.client, s, at)
	if err != nil {
		return nil, false, err
	}
	if t.Pull != nil {
		return t, false, p.visitPull(ctx, t, w, began)
	}
	p.statuses.saw(t)

	for _, l := range t.letters(began) {
		had, err := p.had.has(ctx, l.ids...)
		if err == nil && !had {
			sent = true
			l.title = p.titleFor(t, l)
			err = p.send(ctx, l)
		}
		if err != nil {
			return nil, false, err
		}
	}

	w.readWhole(t, began)
	w.rest = began.Add(min(time.Duration(t.size/commentsToRest)*time.Minute, maxRest))
	p.noteIgnored(t, w)

	w.branch = t.branch
	w.unwanted = t.unwanted() != ""
	w.stop = t.stop

	w.head = ""
	checks := at.id(ofChecks, t.pull.Head.SHA)
	settled := w.unwanted || t.answered(checks) || t.stop.endsAll(checks)
	if !settled && t.nextRound(w.round).number <= p.repo.CheckRounds {
		w.head = t.pull.Head.SHA
	}

	return t, sent, nil
}

// visitPull is readMail for a person's pull request. That rests for longer each time, because most of its changes mean nothing here.
func (p *poller) visitPull(ctx context.Context, t *thread, w *watch, began time.Time) error {
	w.rest = began.Add(backoff(p.interval(), w.ignores))
	w.ignores++

	done, err := p.refuse(ctx, t)
	if err == nil && done {
		w.readWhole(t, began)
	}

	return err
}

// titleFor returns the issue's title if a letter is to have it. The author's erasure finds only her own mail, so no other has it.
func (p *poller) titleFor(t *thread, l letter) string {
	isHers := t.showsText() && l.by == t.User.Login
	if !isHers {
		return ""
	}

	return shorten.FitBytes(withoutHidden(t.Title), maxDescription)
}

// noteIgnored explains why a label starts nothing. A stranger can set one through an issue template, so only the bot's own
// is an error of the seat: somebody has given it her personal token. The issue rests for longer each time, or a stranger's edits
// would use up the rate limit.
func (p *poller) noteIgnored(t *thread, w *watch) {
	w.ignored = nil
	if t.selfLabelled() {
		w.ignored = errors.New(t.unwanted())
	}

	if t.writers[t.labelling.By.Login] && !t.selfLabelled() {
		w.ignores = 0
		return
	}
	w.rest = time.Now().Add(backoff(p.interval(), w.ignores))
	w.ignores++

	if t.labelling.ID > w.logged {
		w.logged = t.labelling.ID
		p.Log.Warn("repository_label_ignored", "seat", p.seat, "issue", t.issue, "do", t.unwanted())
	}
}

// readChecks begins a round if the head's checks have failed.
func (p *poller) readChecks(ctx context.Context, at address, w *watch) error {
	commit := w.head
	id := at.id(ofChecks, commit)
	if p.had.remembers(id) || p.had.busy(at) {
		return nil
	}

	failures, pending, err := p.client.Failures(ctx, commit)
	if mustWait(err) {
		return err
	}
	w.checked = time.Now()
	w.checksFailure = err // it must not delay the comments
	if !slices.ContainsFunc(failures, func(f forge.Failure) bool { return time.Since(f.At) < maxAge }) {
		return nil
	}
	if had, err := p.had.has(ctx, id); had || err != nil {
		return err
	}

	// No job owed a reply before this read, so it sees the markers of all rounds.
	t, sent, err := p.readMail(ctx, at, w)
	if err != nil || sent || w.head != commit {
		return err
	}
	logs, err := p.readLogs(ctx, commit, failures)
	if err != nil || p.had.busy(at) {
		return err
	}

	w.round = t.nextRound(w.round)
	at.round = w.round.number
	first := slices.MinFunc(failures, func(a, b forge.Failure) int { return a.At.Compare(b.At) })

	return p.send(ctx, letter{ids: []string{id}, text: checksText(commit, failures, pending, logs), to: at, at: first.At})
}

// readLogs returns the ends of the first logs, by the index of their failures.
func (p *poller) readLogs(ctx context.Context, commit string, failures []forge.Failure) (map[int]string, error) {
	logs := map[int]string{}
	for i := 0; i < min(len(failures), maxFailures) && len(logs) < maxLogs; i++ {
		switch end, err := p.client.LogEnd(ctx, commit, failures[i], maxLogEnd); {
		case mustWait(err):
			return nil, err
		case err != nil:
			logs[i] = "(it could not be read)"
			p.Log.Warn("repository_log_unread", "seat", p.seat, "commit", commit, "err", err,
				"do", "after a 403, let the token read actions, or on Gitea use an owner's; after a 404, the log has expired, or the forge gives none")
		case end != "":
			logs[i] = end
		}
	}

	return logs, nil
}

func (p *poller) send(ctx context.Context, l letter) error {
	data, _ := json.Marshal(struct { // strings cannot fail
		Text  string `json:"text"`
		Title string `json:"issue_title,omitempty"` // no brief has it
	}{l.text, l.title})
	m := events.Mail{
		Handle: p.seat, Mailbox: events.Inbox, Type: events.ExternalNotification, ID: l.ids[0], Time: time.Now(), Source: p.Source,
		Conversation: l.to.conversation(), Data: data, Baggage: events.Baggage{ReplyTo: l.to.String()}, Restored: l.at.Before(p.LostUntil),
	}
	if l.by != "" {
		m.Sender = prefix + l.by
	}

	err := p.Fence(p.seat, p.epoch)
	if err == nil {
		_, err = p.Send(ctx, m)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errFleet, err)
	}
	p.had.note(m.ID)

	return nil
}

// report shows how a poll went in the alarms, the seat's channel error and the node log.
func (p *poller) report(err error) {
	shown := err
	for _, issue := range slices.Sorted(maps.Keys(p.watches)) {
		trouble := p.watches[issue].trouble()
		ofToken := err == nil && errors.As(trouble, new(*forge.RefusedError))
		if ofToken {
			err = trouble
		}
		if ofToken || shown == nil && trouble != nil {
			shown = fmt.Errorf("issue %d: %w", issue, trouble)
		}
	}

	if !mustWait(err) {
		use := health.Use{Kind: health.Repository, Seat: p.seat, Certain: errors.As(err, new(*forge.RefusedError))}
		p.Health.Report(use.Ended(classify(err), ""))
	}
	if shown == nil {
		p.unread.Store(nil)
		return
	}

	text := fmt.Sprintf("%s has a problem with its repository, and keeps trying: %v", p.seat, shown)
	if before := p.unread.Swap(&text); err != nil && (before == nil || *before != text) {
		p.Log.Warn("repository_unread", "seat", p.seat, "err", err, "do", "if this lasts, check the role's repository and its secret; comments wait for six days")
	}
}
