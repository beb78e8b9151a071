package repository

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/job/forgetext"
)

// maxAge is how old an event may be to become mail. The ledger remembers mail for a day longer.
const maxAge = 6 * 24 * time.Hour

// A thread is what a seat has read of one issue and its pull request.
type thread struct {
	address
	seating
	bot string // its login

	forge.Issue
	labelling forge.Labelling
	branch    string // the branch of the issue, which another handle may have begun
	pull      forge.Pull
	writers   map[string]bool // by login
	flooded   bool            // the history or the pull requests are too long to read; work that was launched can still be published
	muted     bool            // the issue's text is not needed or was erased, or its author or the labeller is blocked

	remarks []remark // only those of writers and the bot, oldest first
	size    int      // how many comments and reviews there are, whoever wrote them
	stop    stop

	replies  []note          // the bot's, under any handle and label
	statuses []forge.Comment // likewise; they are neither replies nor remarks
	erased   []string        // the ids of mail
	doubtful int             // another handle's pull request, which may or may not be for this labelling
}

// A remark is a comment, or a review with its line comments.
type remark struct {
	id, by, text string
	words        string // text without its quoted code, which would push other remarks out of the background
	at           time.Time
	instructs    bool // a person asks the seat for something
	stops        bool // a person asks it to stop
	endsRound    bool // it is the bot's reply to failed checks
	attached     bool // it has attachments
	// muted says that it was erased, or that its author is blocked. A blocked person's remark still becomes mail, which
	// the seat drops, so that lifting the block does not start it.
	muted bool
}

// A letter is mail that is to be sent, unless the seat has had it.
type letter struct {
	ids      []string // it is sent under the first, and may have been sent under any
	by, text string
	title    string // see poller.titleFor
	to       address
	at       time.Time // of its event
}

func (t *thread) trusts(u forge.User) bool { return t.writers[u.Login] || u.Login == t.bot }

func (t *thread) selfLabelled() bool { return t.labelling.By.Login == t.bot }

// unwanted says why the seat must not work on the issue, or returns "".
func (t *thread) unwanted() string {
	switch {
	case t.Pull != nil:
		return fmt.Sprintf("#%d is a pull request, and the agent neither reviews nor continues people's pull requests; label an issue instead", t.issue)
	case t.State != forge.Open || !t.Has(t.label):
		return t.whyCalledOff()
	case t.selfLabelled():
		return fmt.Sprintf("the label %q was set by %s, which is the seat's own account; give the seat the token of "+
			"a separate bot account, or have another person set the label again", t.label, t.bot)
	case !t.flooded && !t.writers[t.labelling.By.Login]:
		return fmt.Sprintf("the label %q was not set by a person with write access; have one set it again", t.label)
	}

	return t.whyCalledOff()
}

// whyCalledOff says how people have ended all work on the issue, or returns "".
func (t *thread) whyCalledOff() string {
	switch {
	case t.State != forge.Open: // its pull request has not been read, and a merge closes both
		return job.WhyCalledOff("the issue is closed", "open a new issue if its pull request is merged or closed, and otherwise reopen it and write "+t.aComment())
	case !t.Has(t.label):
		return job.WhyCalledOff(fmt.Sprintf("the issue no longer has the label %q", t.label), "set the label again")
	case t.pull.Number == 0 || t.pull.State == forge.Open:
		return ""
	case !t.pull.Merged.IsZero():
		return job.WhyCalledOff(fmt.Sprintf("the pull request #%d is closed and merged", t.pull.Number), "open a new issue")
	}

	return job.WhyCalledOff(fmt.Sprintf("the pull request #%d is closed", t.pull.Number), "reopen it and write "+t.aComment()+", or open a new issue")
}

// tooLate rewords why the thread is unwanted for a job that was wanted at its launch.
func (t *thread) tooLate(why string) string {
	if why != "" && (t.State != forge.Open || !t.unwantedIssue()) {
		return "the work came too late, because " + why
	}

	return why
}

// aComment names what a writer has to write to be heard. Defusing leaves a mention alone only in code.
func (t *thread) aComment() string {
	if t.mention {
		return "a comment that mentions `@" + t.bot + "`"
	}

	return "a comment"
}

// unwantedIssue reports whether the issue is unwanted for another reason than a closed pull request.
func (t *thread) unwantedIssue() bool {
	butForPull := *t
	butForPull.pull = forge.Pull{}

	return butForPull.unwanted() != ""
}

// showsText reports whether the issue's title and body may be used. An outsider can edit them after a writer has read them.
func (t *thread) showsText() bool {
	return !t.muted && (t.trusts(t.User) || t.textUnchanged())
}

// setRemarks keeps what the writers and the bot have said.
func (t *thread) setRemarks(comments []note, reviews []forge.Review) {
	t.size = len(comments) + len(reviews)
	for _, c := range comments {
		if t.trusts(c.User) { // or an outsider could keep the poller busy with parsing
			needsMention := t.mention || c.At.Before(t.mentionUntil)
			t.addRemark(ofComment, c, c.Body, !needsMention || forgetext.Mentions(c.Body, t.bot), isStop(c.Body, t.bot))
		}
	}

	for _, r := range reviews {
		var own, replies []forge.Comment
		for _, line := range r.Lines {
			if line.User.Login == r.User.Login && !line.At.After(r.At) {
				own = append(own, line)
			} else {
				replies = append(replies, line)
			}
		}

		t.addWithLines(ofReview, r.Comment, !r.Settled, own...)
		for _, reply := range replies {
			t.addWithLines(ofLine, forge.Comment{ID: reply.ID, User: reply.User, At: reply.At}, true, reply)
		}
	}

	slices.SortStableFunc(t.remarks, func(a, b remark) int { return a.at.Compare(b.at) })
}

// addWithLines adds c and its line comments as one remark. It clears the code of lines.
func (t *thread) addWithLines(kind string, c forge.Comment, asks bool, lines ...forge.Comment) {
	stops := isStop(c.Body, t.bot) || (c.Body == "" && len(lines) == 1 && isStop(lines[0].Body, t.bot))
	withCode := noteOf(forge.Comment{Body: withLines(c.Body, lines...)}).Body
	for i := range lines {
		lines[i].Place.Code = ""
	}
	c.Body = withLines(c.Body, lines...)
	t.addRemark(kind, noteOf(c), withCode, asks, stops)
}

func (t *thread) addRemark(kind string, c note, withCode string, asks, stops bool) {
	if !t.trusts(c.User) || c.Body == "" {
		return
	}

	own := c.User.Login == t.bot
	ofPerson := !own && c.seat == "" // or two seats would answer each other for ever
	t.remarks = append(t.remarks, remark{
		id: t.id(kind, c.ID), by: c.User.Login, at: c.At, text: said(kind, c.User.Login, withCode), words: said(kind, c.User.Login, c.Body),
		attached:  hasAttachments(c.Body, c.Assets),
		instructs: asks && ofPerson && !stops, stops: stops && ofPerson,
		endsRound: own && c.round > 0 && (c.seat == t.seat || t.continues(c.marker)),
	})
}

// letters lists what people have asked for from the labelling on, and the bot has not answered.
func (t *thread) letters(now time.Time) (all []letter) {
	// A label that is set again after the pull request was closed gets a job, whose reply says why it is declined.
	if t.unwantedIssue() {
		return nil
	}

	counts := func(at time.Time) bool { return !at.Before(t.labelling.At) && now.Sub(at) < maxAge }

	if counts(t.labelling.At) {
		ids := []string{t.id(ofLabel, t.labelling.ID), t.id(ofBareLabel, t.labelling.ID)}
		if !t.showsText() {
			slices.Reverse(ids)
		}
		all = append(all, letter{ids: ids, by: t.labelSender(), text: t.issueText(), to: t.address, at: t.labelling.At})
	}
	for _, r := range t.remarks {
		if r.instructs && counts(r.at) {
			all = append(all, letter{ids: []string{r.id}, by: r.by, text: r.text, to: t.address, at: r.at})
		}
	}

	isErased := func(id string) bool { return slices.Contains(t.erased, id) }

	return slices.DeleteFunc(all, func(l letter) bool { return t.answered(l.ids[0]) || slices.ContainsFunc(l.ids, isErased) })
}

// labelSender returns the sender of the label's mail. That is the issue's author if it has her words, so that her erasure finds them.
func (t *thread) labelSender() string {
	if t.showsText() {
		return cmp.Or(t.User.Login, t.labelling.By.Login)
	}

	return t.labelling.By.Login
}

// A round is one mail about failed checks.
type round struct {
	instruction string // the id of the last one before it
	commit      string
	number      int
}

// nextRound returns the round for the head's failed checks. last is the one that this poller began last, whose reply may
// have been empty or deleted.
func (t *thread) nextRound(last round) round {
	next := round{instruction: t.id(ofLabel, t.labelling.ID), commit: t.pull.Head.SHA, number: 1}
	for _, r := range t.remarks {
		switch {
		case r.at.Before(t.labelling.At):
		case r.instructs && !r.muted:
			next.instruction = r.id
			next.number = 1
		case r.endsRound:
			next.number++
		}
	}

	if last.instruction == next.instruction {
		if last.commit != next.commit { // otherwise its mail could not be stored, and this is the same round
			last.number++
		}
		next.number = max(next.number, last.number)
	}

	return next
}

// unassignable says why a job with that mail must not be launched, or returns "".
func (t *thread) unassignable(mail []string) string {
	if why := cmp.Or(t.unwanted(), t.whyStopped(mail)); why != "" {
		return why
	}

	if t.pull.Number == 0 && t.doubtful != 0 {
		return fmt.Sprintf("another seat has opened the pull request #%d for this issue, and none of its replies says for which label; "+
			"to get a second pull request, remove the label %q and set it again", t.doubtful, t.label)
	}

	onlyChecks := len(mail) > 0 && t.countOf(ofChecks, mail) == len(mail)
	if onlyChecks && !slices.Contains(mail, t.id(ofChecks, t.pull.Head.SHA)) {
		return job.WhyOutdated
	}

	instructed := slices.ContainsFunc(t.remarks, func(r remark) bool { return r.instructs && !r.muted })
	lacksTask := t.countOf(ofBareLabel, mail) == len(mail) && !t.showsText() && !instructed
	carriesText := t.countOf(ofLabel, mail) > 0
	switch {
	case t.muted && (lacksTask || carriesText):
		return "the issue's text may not be used; describe the task in " + t.aComment()
	case lacksTask:
		return "the issue's author has no write access, and the issue was changed after it was labelled, or just before; " +
			"read it and set the label again, or describe the task in " + t.aComment()
	}

	return ""
}

func (t *thread) countOf(kind string, mail []string) (n int) {
	for _, id := range mail {
		if strings.HasPrefix(id, t.id(kind, "")) {
			n++
		}
	}
	return n
}
