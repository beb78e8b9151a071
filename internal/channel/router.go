package channel

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/texts"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/turn"
)

// maxRevisions bounds how far back the role of a removed seat is looked for.
const maxRevisions = 64

// Revisions reads the company.
type Revisions interface {
	InForce() (company.Company, uint64)
	Revision(ctx context.Context, revision uint64) (company.Company, time.Time, error)
}

// Router hands each post to the channel of its address.
type Router struct {
	Outbox *Outbox
	Self   events.Incarnation
	Role   func(ctx context.Context, handle string) (_ company.Role, known bool) // see LastRole
	Fence  func(handle string, epoch uint64) error
	// Behind, if not nil, reports whether this node may have yet to apply a revision that other nodes run. It may ask
	// the broker, and is true if that fails.
	Behind func(context.Context) bool
	// Erased, if not nil, reports whether the work of a chain is that of an erased customer, who gets no more posts.
	Erased func(chain string) bool
	// MailErased, if not nil, reports the same of a message that was refused, and so has no chain.
	MailErased func(seat, id string) (bool, error)

	// UnlessTaken, if not nil, calls begin, or returns job.ErrTaken if a person has the conversation.
	UnlessTaken func(ctx context.Context, seat, conversation string, begin func() error) error
	// EndQuestion records that the question which a job has asked on an issue needs no answer any more.
	EndQuestion func(ctx context.Context, seat string, epoch uint64, key string) error
	// CallOff cancels a job whose work is no longer wanted on its issue.
	CallOff func(ctx context.Context, epoch uint64, seen job.Record, why string) error

	channels map[string]Channel // by scheme
}

// Add registers a channel. It must be called before the node runs.
func (r *Router) Add(c Channel) {
	t := c.Traits()
	if r.channels[t.Scheme] != nil {
		panic(fmt.Sprintf("channel: the scheme %q is taken", t.Scheme))
	}
	if r.channels == nil {
		r.channels = map[string]Channel{}
	}
	r.channels[t.Scheme] = c
}

// of returns the channel of an address or a mail id, or nil.
func (r *Router) of(address string) Channel {
	if scheme, _, ok := strings.Cut(address, ":"); ok {
		return r.channels[scheme]
	}
	return nil
}

// Received reports whether a mail's id says that it came through a channel.
func (r *Router) Received(mailID string) bool { return r.of(mailID) != nil }

// Audience describes where a seat's reply to this address goes; "" for nowhere.
func (r *Router) Audience(role company.Role, to string) string {
	if c := r.of(to); c != nil {
		return c.Audience(role, to)
	}
	return ""
}

// Readers is Audience for a reply that is yet to be written. It may ask the broker. If the node cannot tell whether the
// seat has that channel, it returns a description that is safe for any channel. role is zero if the seat has left the company.
func (r *Router) Readers(ctx context.Context, seat string, role company.Role, to string) string {
	if c := r.of(to); c != nil && r.Behind != nil && c.Audience(role, to) == "" {
		var known bool
		if role, known = r.roleFor(ctx, c, seat, to); !known {
			return "a chat or an e-mail, which people outside the company may read"
		}
	}
	return r.Audience(role, to)
}

// Overhears reports whether the message with this reply address may have been written to somebody else than the seat.
func (r *Router) Overhears(to string) bool {
	c := r.of(to)
	return c != nil && c.Overhears(to)
}

// SecondKey implements turn.Worker.SecondKey.
func (r *Router) SecondKey(mailID string) string {
	if c := r.of(mailID); c != nil && c.InThread(mailID) {
		return SecondKey(mailID)
	}
	return ""
}

// Deliver implements turn.Worker.Deliver.
func (r *Router) Deliver(ctx context.Context, d turn.Delivery) (again time.Time, failed error) {
	c, ids := r.of(d.ReplyTo), d.Completion.EventIDs
	erased := r.erased(d.Chain)
	if c == nil || len(ids) == 0 || erased() {
		return time.Time{}, nil
	}
	p := Post{Seat: d.Tenure.Lease.ID, erased: erased, Kind: kindOf(d), ID: c.Waking(ids), To: d.ReplyTo, For: d.For, Completion: d.Completion}
	p.By = d.Person
	p.clear = d.Clear
	p.written = d.Written
	p.OwedSince = d.OwedSince

	if p.HasWords() {
		text, readable := outcome.Text(d.Completion.Reply)
		p.Text = text
		if !readable && !c.Traits().Machine {
			r.Outbox.log.Warn("chat_reply_without_text", "seat", p.Seat, "event", p.ID,
				"do", `have the agent reply with a string or {"text": "…"}; the completion has its reply`)
		}
	}
	if _, madeUp := events.JobKey(d.Conversation); !madeUp {
		p.Conversation = d.Conversation
	}
	seat, owner, epoch := p.Seat, d.Tenure.Owner, d.Tenure.Epoch
	p.Fence = func() error {
		// A retirement holds its seat outside the host, and a turn that a person stopped still owes its apology.
		if err := r.Fence(seat, epoch); owner == r.Self && !errors.As(err, new(interface{ StoppedByPerson() })) {
			return err
		}
		return nil
	}
	return r.Post(ctx, p)
}

// erased returns Post.erased for the work of a chain.
func (r *Router) erased(chain string) func() bool {
	return func() bool { return r.Erased != nil && r.Erased(chain) }
}

// unlessErased returns Post.Current for the refusal of a message.
func (r *Router) unlessErased(seat, id string) func(context.Context) error {
	return func(context.Context) error {
		erased, err := r.MailErased(seat, id)
		if erased {
			return ErrOutdated
		}
		return err
	}
}

func kindOf(d turn.Delivery) string {
	switch {
	case d.Person != "":
		return KindPerson
	case d.Escalated:
		return KindEscalated
	case d.Notice:
		return KindNotice
	case outcome.OfLastTurn(d.Completion.Outcome, d.Completion.Why) != outcome.Done:
		return KindApology
	}
	return KindReply
}

// Post is Outbox.Deliver for the channel of p.To. It fills in the role, and the text of a notice. A post that has
// nothing to say ends at once. So does one whose role lacks the channel, unless r.Behind reports true.
func (r *Router) Post(ctx context.Context, p Post) (again time.Time, failed error) {
	switch c, known := r.route(ctx, &p); {
	case !known:
		return r.Outbox.awaitRoute(ctx, r.of(p.To), p)
	case c != nil:
		return r.Outbox.Deliver(ctx, c, p)
	case p.Kind == KindPerson && r.of(p.To) != nil:
		if ended, failed := r.Outbox.ended(ctx, r.of(p.To), []Post{p}); ended {
			return time.Time{}, failed
		}
		return time.Time{}, errors.New("a person's reply could not be posted, because the seat no longer has its channel")
	}
	return time.Time{}, nil
}

// Notify starts a post that no mail stays open for, such as the refusal of a message. It is sent once however often
// and wherever Notify is called, but is lost if this node stops or has no room for it.
func (r *Router) Notify(ctx context.Context, p Post) { r.notify(ctx, p) }

// notify reports false if it cannot start the post now.
func (r *Router) notify(ctx context.Context, p Post) bool {
	c, known := r.route(ctx, &p)
	if c == nil {
		return known
	}
	task, _ := r.Outbox.start(ctx, c, p, r.Outbox.parts(c, p))
	return task != nil
}

// speaksForAgent reports whether a person who takes the conversation stops p. She does not stop a program from learning that
// its mail was parked, because she had no room for it, nor a customer from learning that an erasure has ended his request.
func (p Post) speaksForAgent(t Traits) bool {
	why := p.Completion.Why
	if p.Kind == KindApology && (t.Machine && why == job.ErrFull.Error() || strings.HasPrefix(why, job.WhyShared)) {
		return false
	}
	return slices.Contains([]string{KindReply, KindApology, KindNotice, KindDelayed}, p.Kind)
}

// route completes p, and returns its channel, or nil if it is not to be sent.
func (r *Router) route(ctx context.Context, p *Post) (_ Channel, known bool) {
	c := r.of(p.To)
	if c == nil || p.ID == "" {
		return nil, true
	}
	if r.MailErased != nil && (p.Kind == KindTooLarge || p.Kind == KindTooMany) {
		p.Current = r.unlessErased(p.Seat, p.ID)
		if errors.Is(p.Current(ctx), ErrOutdated) {
			return nil, true
		}
	}
	p.Notice = p.notice()
	ends := p.HasWords() || p.Kind == KindApology || p.Kind == KindEscalated
	if machine := c.Traits().Machine; machine && !ends || !machine && p.Text == "" && p.Notice == "" {
		return nil, true
	}
	if p.Role, known = r.roleFor(ctx, c, p.Seat, p.To); !known || c.Audience(p.Role, p.To) == "" {
		return nil, known
	}
	if p.Notice != "" {
		p.Text = p.Role.Texts.Get(p.Notice)
	}
	if t := c.Traits(); p.By != "" && !t.ShowsName && !t.Machine {
		p.Text = p.Role.Texts.Get(texts.PersonWrites, "name", p.By) + "\n\n" + p.Text
	}
	if seat, conversation := p.Seat, p.Conversation; r.UnlessTaken != nil && p.speaksForAgent(c.Traits()) {
		p.unlessTaken = func(ctx context.Context, begin func() error) error {
			return r.UnlessTaken(ctx, seat, conversation, begin)
		}
	}
	return c, true
}

// roleFor is Role, except that known is also false if the role cannot reach the address and the node is behind: the mail
// may have come through a node whose newer revision gives the seat that channel.
func (r *Router) roleFor(ctx context.Context, c Channel, seat, to string) (_ company.Role, known bool) {
	role, known := r.Role(ctx, seat)
	if !known || r.Behind == nil || c.Audience(role, to) != "" {
		return role, known
	}
	brief, cancel := context.WithTimeout(ctx, journalTimeout)
	defer cancel()
	if r.Behind(brief) {
		return role, false
	}
	return r.Role(ctx, seat) // the node may have caught up just now
}

// LastRole returns a seat's role. A removed seat still owes apologies, so it has that of its last revision.
func LastRole(ctx context.Context, revisions Revisions, handle string) (_ company.Role, known bool) {
	then, newest := revisions.InForce()
	for revision := newest; ; revision-- {
		if role, _ := then.Role(handle); role.Kind == company.Agent || revision <= 1 || newest-revision == maxRevisions {
			return role, true
		}
		var err error
		if then, _, err = revisions.Revision(ctx, revision-1); err != nil {
			return company.Role{}, false
		}
	}
}
