package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
)

// The pause between two questions about mail that was sent grows from askSoon to askLate. It stays
// shorter than the pause between two attempts on the mail.
const (
	askSoon = 50 * time.Millisecond
	askLate = time.Second
	// claimedSoon is how long a seat without a node is no news: after a start or a crash, a node soon claims it.
	claimedSoon = 10 * time.Second
	// lookEvery is the pause before each question about what the mail waits for, which costs the node more.
	lookEvery = 5 * time.Second
)

const progressQuery = `query($handle: ID!, $id: ID!, $after: String) {
  completion(handle: $handle, eventId: $id) { ` + completionFields + ` }
  seat(handle: $handle) { state working budgetWait pause { ` + pauseFields + ` } ` + client.SilenceFields + ` }
  waitingMail(handle: $handle, first: 1, after: $after) { edges { node { position ` + client.LastErrorFields + ` } } }
}`

// followQuery asks for the completion that ends the work, and whether the first turn has one.
var followQuery = strings.Replace(progressQuery, "completion(", "first: completion(handle: $handle, eventId: $id) { outcome } completion: lastCompletion(", 1)

// resultOnly cuts one of those queries down to what a token with the role send may ask.
func resultOnly(query string) string {
	query, _, _ = strings.Cut(query, "  seat(")
	return strings.Replace(query, ", $after: String", "", 1) + "}"
}

// forbidden reports whether the node refused a request for lack of rights.
func forbidden(err error) bool {
	told, ok := errors.AsType[*client.APIError](err)
	return ok && told.Extensions.Code == string(model.Forbidden)
}

// turnProgress says how far a seat is with one mail.
type turnProgress struct {
	Completion *completion
	First      *struct{}
	Seat       *struct {
		State      string
		Working    bool
		BudgetWait *string
		Pause      *pause
		Silence    *client.SilentNode
	}
	WaitingMail *client.Page[struct {
		Position  string
		LastError client.LastError
	}]
}

// turnWait waits for the turn on mail that was sent, and tells what happens meanwhile.
type turnWait struct {
	*cli
	client *client.Client
	handle string
	sent   *sendResult // gets the completion, and the attempts that failed before it
	stderr io.Writer
	limit  time.Duration
	follow bool // through jobs and questions

	from, conversation string // of the mail, if it has them
	content            string // see storedContent
	choseID            bool   // with --id

	began    time.Time
	looked   time.Time // when the node was last asked what the mail waits for
	told     string    // the kind of wait that was last printed
	hindered string    // what was last said to keep the seat from starting a turn
}

// run waits until the turn has completed or the time is up. It returns an error if it cannot tell. If
// the node does not answer, run asks it again.
func (w *turnWait) run(ctx context.Context) error {
	w.began = w.now()
	w.looked = w.began
	view := &turnView{w: w.stderr, idle: "for the turn, " + human(w.limit) + " at most"}
	ended, stop := w.showPreviews(ctx, view)
	defer func() { stop(w.sent.Completion != nil) }()
	over := time.NewTimer(w.limit)
	defer over.Stop()
	variables := map[string]any{"handle": w.handle, "id": w.sent.ID, "after": before(w.sent.MailSequence)}
	query := progressQuery
	if w.follow {
		query = followQuery
	}
	for pause, last := askSoon, false; ; pause = min(pause*5/4, askLate) {
		now, _, err := askPart[turnProgress](ctx, w.client, query, variables)
		if forbidden(err) && strings.Contains(query, "  seat(") {
			query = resultOnly(query)
			now, _, err = askPart[turnProgress](ctx, w.client, query, variables)
		}
		if w.sent.Completion = now.Completion; now.Completion != nil {
			return nil
		}
		w.sent.suspended = now.First != nil
		w.sent.gone = now.WaitingMail != nil && !w.waits(now)
		if person := w.person(ctx, now); person != w.sent.person {
			w.sent.person = person
			if person != "" {
				view.say("the mail waits for " + display.Text(person) + ", who has its conversation")
			}
		}
		if last && err == nil {
			w.sent.Waiting = askWait(ctx, w.client, w.handle, w.sent.ID, w.follow)
		}
		if last || err != nil && !client.Passing(err) {
			return err
		}
		for _, line := range append(w.news(now), w.look(ctx, now)...) {
			view.say(line)
		}
		select {
		case <-ctx.Done():
			return errors.New("interrupted")
		case <-ended:
			ended = nil
		case <-over.C:
			last = true
		case <-time.After(pause):
		}
	}
}

// look says what the mail waits for, if it is time to ask, and that is news.
func (w *turnWait) look(ctx context.Context, now turnProgress) []string {
	if w.now().Sub(w.looked) < lookEvery {
		return nil
	}
	wait := askWait(ctx, w.client, w.handle, w.sent.ID, w.follow)
	w.looked = w.now()

	return w.tell(wait, now)
}

// tell returns the line for a wait, unless it adds nothing to what was said. wait may be nil.
func (w *turnWait) tell(wait *outcome.Wait, now turnProgress) []string {
	if wait == nil || wait.For == outcome.ForUnknown || wait.For == outcome.ForTurn || wait.For == w.told {
		return nil
	}

	explained := wait.Until == nil && (w.hindered != "" || w.sent.person != "")
	retryReported := wait.For == outcome.ForRetry && w.waits(now) && len(w.sent.Failures) > 0
	if explained || retryReported {
		return nil
	}
	w.told = wait.For

	return []string{"the mail has no result yet. " + waitLine(*wait)}
}

const takingQuery = `query($handle: ID!, $conversation: String) { conversation(handle: $handle, conversation: $conversation) { taking { person } } }`

// person returns who has the conversation of mail that has left the inbox without a turn, or "" if that is nobody or not known.
func (w *turnWait) person(ctx context.Context, now turnProgress) string {
	if w.conversation == "" || now.WaitingMail == nil || w.waits(now) {
		return ""
	}
	type answer struct {
		Conversation struct{ Taking struct{ Person string } }
	}
	got, _, _ := askPart[answer](ctx, w.client, takingQuery, map[string]any{"handle": w.handle, "conversation": w.conversation}) // the wait does not depend on it
	return got.Conversation.Taking.Person
}

// waits tells whether the mail that was sent is still in the inbox.
func (w *turnWait) waits(now turnProgress) bool {
	return now.WaitingMail != nil && len(now.WaitingMail.Edges) > 0 && now.WaitingMail.Edges[0].Node.Position == w.sent.MailSequence
}

// news says what has happened since the last answer.
func (w *turnWait) news(now turnProgress) (lines []string) {
	if hindrance := w.hindrance(now); hindrance != w.hindered {
		if w.hindered = hindrance; hindrance != "" {
			lines = append(lines, hindrance)
		}
	}
	if !w.waits(now) {
		return lines
	}
	e := now.WaitingMail.Edges[0].Node.LastError
	if e.Attempt == nil || w.reported(e) {
		return lines
	}
	if display.Line(whyOf(e)) == w.hindered { // a cap cut the turn short, which is no failure
		return lines
	}
	w.sent.Failures = append(w.sent.Failures, e)
	line := fmt.Sprintf("attempt %d failed: %s", *e.Attempt, display.Line(whyOf(e)))
	if next := nextAttempt(e, w.now()); next != "" {
		line += "; " + next
	}
	return append(lines, line)
}

// reported reports whether the failure, or a later one, is known already. An attempt that was refunded shares its
// number with the next, so their times tell them apart.
func (w *turnWait) reported(e client.LastError) bool {
	return slices.ContainsFunc(w.sent.Failures, func(known client.LastError) bool {
		later := known.At != nil && e.At != nil && e.At.After(*known.At)
		return *known.Attempt > *e.Attempt || *known.Attempt == *e.Attempt && !later
	})
}

// hindrance says why the seat starts no turn; "" when nothing is known to keep it from that.
func (w *turnWait) hindrance(now turnProgress) string {
	s := now.Seat
	switch {
	case s == nil:
		return ""
	case s.Pause != nil: // without since when: that would be news each time
		return fmt.Sprintf("%s is paused (%s) and starts no turn until `tenure seat resume %[1]s`", w.handle, s.Pause.whose())
	case s.BudgetWait != nil && !s.Working: // the turn that reaches a cap may still finish
		return display.Line(*s.BudgetWait)
	case s.Silence != nil: // the same
		return fmt.Sprintf("the node of %s is silent; `tenure seat show %[1]s` says when the seat moves", w.handle)
	case s.State == "UNPLACEABLE":
		return fmt.Sprintf("no live node may run %s; `tenure seat explain %[1]s` says why", w.handle)
	case s.State == "UNOWNED" && w.now().Sub(w.began) >= claimedSoon:
		return fmt.Sprintf("no node holds %s just now; `tenure seat explain %[1]s` says which may", w.handle)
	case s.State == "UNPROVEN":
		return fmt.Sprintf("%s starts no turn until something that runs on its node has ended; `tenure seat show %[1]s` names it", w.handle)
	}
	return ""
}
