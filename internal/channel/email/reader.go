package email

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/emersion/go-imap/v2"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	headBytes     = maxHeader + bodySample // enough for a Heading, and all of most messages
	firstBackoff  = time.Second
	maxBackoff    = time.Minute
	logTimeout    = 30 * time.Second // of one request to the broker
	maxFailures   = 3                // in a row, after which a message is deferred
	retryInterval = 2 * time.Minute  // of deferred messages
	saveEvery     = 200              // messages that led to nothing
)

// A reader turns the messages of one account into mail, for one tenure. It stores each mail before it records the
// position after it, so a successor repeats at most one, and the ledger drops that.
type reader struct {
	*Readers
	tenure  commands.Tenure
	account *company.EmailAccount
	unread  atomic.Pointer[string] // why the last session failed; nil once another has logged in

	folder   *folder
	at       position
	unsaved  int
	failing  uint32 // the UID that failed last
	failures int
	retryAt  time.Time
	listed   map[string]bool // the keys of the trails that were counted since the folder was last listed

	notices  map[string]channel.Post // of the refusals in at, by key, as far as this reader has seen their messages
	noticeAt time.Time               // when to look after them next
}

// A storeError is no fault of the message that met it.
type storeError struct{ error }

func (r *reader) seat() string { return r.tenure.Lease.ID }

func (r *reader) run(ctx context.Context) {
	for pauses := retry.Backoff(firstBackoff, maxBackoff); ; {
		worked, err := r.session(ctx)
		if ctx.Err() != nil {
			return
		}
		if worked { // servers hang up now and then
			pauses.Reset()
			r.Log.Info("email_reconnecting", "seat", r.seat(), "err", err)
		} else {
			r.unread.Store(new(fmt.Sprintf("%s cannot read its e-mail, and keeps trying: %v", r.seat(), err)))
			r.report(err)
			r.Log.Warn("email_unread", "seat", r.seat(), "err", err,
				"do", "if this lasts, check the seat's email_account and its password; messages wait on the server")
		}
		if !retry.Sleep(ctx, pauses.NextBackOff()) {
			return
		}
	}
}

func (r *reader) report(err error) {
	if errors.As(err, new(storeError)) {
		return
	}

	r.Health.Report(health.Use{Kind: health.Mailbox, Seat: r.seat()}.Ended(err, ""))
}

// session reads over one connection until something fails. It has worked if it moved the position, or waited for
// a while. Otherwise reconnecting at once would only get the account locked.
func (r *reader) session(ctx context.Context) (worked bool, err error) {
	brief, cancel := context.WithTimeout(ctx, logTimeout)
	defer cancel()
	if r.at.EmailRead, err = r.Fleet.LastEmailRead(brief, r.seat()); err != nil {
		return false, storeError{fmt.Errorf("read the position: %w", err)}
	}
	if r.folder, err = r.open(ctx, r.account); err != nil {
		return false, err
	}
	defer r.folder.close()
	r.unread.Store(nil)
	r.unsaved = 0
	for began, from := time.Now(), r.at.UID; err == nil; {
		if err = r.catchUp(ctx); err == nil {
			r.report(nil)
			err = r.retryDeferred(ctx)
		}
		if err == nil {
			err = r.tellRefused(ctx)
		}
		if err == nil {
			err = r.folder.wait()
			worked = worked || time.Since(began) >= pollInterval
		}
		worked = worked || r.at.UID != from && r.unsaved == 0
	}
	return worked, err
}

func (r *reader) catchUp(ctx context.Context) error {
	state, err := r.folder.examine()
	if err != nil {
		return err
	}
	if err := r.align(ctx, state); err != nil {
		return err
	}
	found, err := r.folder.list(state, r.at.UID, r.at.UID < r.at.Renumbered)
	if err != nil {
		return err
	}
	r.listed = map[string]bool{}
	r.at.Began = min(r.at.Began, time.Now().Unix()) // or a clock that was ahead then would make all new messages old
	for _, m := range found {
		if m.uid <= r.at.Renumbered && r.at.old(m.uid, m.arrived, time.Now()) { // spares fetching years of messages
			r.at.pass(m.uid)
			r.unsaved = max(r.unsaved, 1)
		} else if err := r.read(ctx, m.uid); err != nil {
			return err
		}
	}
	if r.at.recovered() {
		r.unsaved++
	}
	return r.flush(ctx)
}

// align makes the position one in this folder.
func (r *reader) align(ctx context.Context, state *imap.SelectData) error {
	server, first := r.account.IMAP.Addr, r.at.Account != accountKey(r.account)
	if !first && !r.at.void(server, state.UIDValidity, uint32(state.UIDNext)) {
		return nil
	}
	found, err := r.folder.list(state, 0, first)
	if err != nil {
		return err
	}
	if first {
		r.at = begin(r.account, state.UIDValidity, found, time.Now())
	} else {
		r.at.renumber(server, state.UIDValidity, found, time.Now())
	}
	if err := r.save(ctx); err != nil {
		return err
	}
	if first {
		r.Log.Info("email_started", "seat", r.seat(), "address", r.account.Address, "ignored", len(found))
	} else {
		r.Log.Info("email_renumbered", "seat", r.seat(), "messages", len(found))
	}
	return nil
}

func (r *reader) retryDeferred(ctx context.Context) error {
	if time.Now().Before(r.retryAt) {
		return nil
	}
	for _, d := range slices.Clone(r.at.Deferred) {
		r.retryAt = time.Now().Add(retryInterval)
		if err := r.read(ctx, d.UID); err != nil {
			return err
		}
	}
	return r.flush(ctx)
}

// read deals with one message. After an error the connection must be given up.
func (r *reader) read(ctx context.Context, uid uint32) error {
	acted, err := r.take(ctx, uid)
	if err != nil && !errors.Is(err, errGone) {
		if ctx.Err() == nil && !errors.As(err, new(storeError)) {
			err = errors.Join(err, r.failed(ctx, uid, err))
		}
		return fmt.Errorf("message %d: %w", uid, err)
	}
	r.at.pass(uid)
	if r.unsaved++; acted || r.unsaved >= saveEvery {
		return r.save(ctx)
	}
	return nil
}

// failed defers a message that keeps failing, so that it blocks no other.
func (r *reader) failed(ctx context.Context, uid uint32, cause error) error {
	if uid != r.failing {
		r.failing, r.failures = uid, 0
	}
	if r.failures++; r.failures < maxFailures && uid > r.at.UID {
		return r.flush(ctx)
	}
	r.retryAt = time.Now().Add(retryInterval)
	if dropped := r.at.postpone(uid, time.Now()); dropped {
		r.Log.Error("email_unreadable", "seat", r.seat(), "uid", uid, "err", cause, "do", "open the message in a mail client, and answer it there")
	}
	return r.save(ctx)
}

// take reads a message, and reports whether that led to mail or to a notice.
func (r *reader) take(ctx context.Context, uid uint32) (acted bool, err error) {
	defer func() {
		if v := recover(); v != nil { // or one message would end each node that takes the seat
			err = fmt.Errorf("panic: %v", v)
		}
	}()
	m, err := r.folder.fetch(uid, headBytes, commandTimeout)
	if err != nil {
		return false, err
	}
	written := ParseHeading(m.raw)
	h, now := written.forAccount(r.account), time.Now()
	arrived := arrival(m.listed, h)
	known := r.at.knows(h.stamp()) || r.at.knows(written.stamp()) // it may have been read before its form was listed
	if known || r.at.old(uid, arrived, now) {
		return false, nil
	}
	if r.at.lost(m.listed, h) { // it counts for the day on which the lost fleet would have read it
		now = time.Unix(m.arrived, 0)
	}
	why, err := r.whySkip(ctx, h)
	if err != nil {
		return false, err
	}
	counter, limit := r.quota(h, now)
	switch sent := r.at.counted(counter, now); {
	case uid <= r.at.Backlog:
	case r.at.predates(m.listed, h): // its date will tell that again, so it needs no stamp
		r.skipped(uid, h, skipOld)
		return false, nil
	case why != "":
		r.skipped(uid, h, why)
	case r.at.forgot(m.listed, h): // it is none of today's messages
		if err := r.accept(ctx, m, h); err != nil {
			return false, err
		}
		acted = true
	case sent >= limit:
		if r.skipped(uid, h, skipTooMany); sent == limit { // only once, or the notices would keep a loop going
			r.refuse(ctx, m.listed, h, channel.KindTooMany)
			acted = true
		}
		r.at.count(counter, 1, now)
	default:
		if err := r.accept(ctx, m, h); err != nil {
			return false, err
		}
		r.at.count(counter, 1, now)
		acted = true
	}
	r.at.remember(h.stamp(), arrived)
	return acted, nil
}

// maxToPerson is as many messages as a taking keeps.
const maxToPerson = 100

// quota returns under which key a message counts, and how many may count there in a day. Messages for a person
// count apart, so that a customer who is past max_replies can still answer her.
func (r *reader) quota(h Heading, now time.Time) (key string, limit int) {
	sender := senderKey(h.From)
	toPerson := digest(sender, "to a person")
	if r.Taken != nil && r.Taken(r.seat(), h.conversation()) && r.at.counted(toPerson, now) < maxToPerson {
		return toPerson, maxToPerson
	}
	return sender, r.account.MaxReplies
}

// whySkip returns why a message gets no answer of any kind and is not counted, or "".
func (r *reader) whySkip(ctx context.Context, h Heading) (string, error) {
	if why := unwanted(r.account, h); why != "" || r.Blocked == nil {
		return why, nil
	}
	ctx, cancel := context.WithTimeout(ctx, logTimeout)
	defer cancel()
	switch blocked, err := r.Blocked(ctx, senderPrefix+h.From); {
	case err != nil:
		return "", storeError{err}
	case blocked:
		return skipBlocked, nil
	}
	return "", nil
}

// accept stores a message as mail, parks it, or tells its sender that it is too large.
func (r *reader) accept(ctx context.Context, m fetched, h Heading) error {
	if m.size <= maxMessage && len(m.raw) >= headBytes {
		release, err := r.reserve(ctx, m.size)
		if err != nil {
			return err
		}
		defer release()
		if m, err = r.folder.fetch(m.uid, maxMessage+1, bulkTimeout); err != nil {
			return err
		}
	}
	c := Content{TooLarge: true}
	if max(m.size, int64(len(m.raw))) <= maxMessage {
		c = ParseContent(h, m.raw)
	}
	doubt, trails := r.at.doubt(m.listed, h), h.trails(r.seat(), c.Text)
	if r.at.loops(trails, r.account.MaxReplies, time.Now()) {
		doubt = cmp.Or(doubt, loopReason)
	}
	if pastLimit(c) {
		r.skipped(m.uid, h, skipTooLarge)
		if doubt == "" {
			r.refuse(ctx, m.listed, h, channel.KindTooLarge)
		}
	} else if err := r.store(ctx, m.listed, h, c, doubt); err != nil {
		return err
	}
	if doubt == "" {
		r.at.follow(trails, r.listed, time.Now())
	}
	return nil
}

// store sends the mail of a message to the seat, or parks it if there is a doubt.
func (r *reader) store(ctx context.Context, m listed, h Heading, c Content, doubt string) error {
	mail := MailOf(r.seat(), h, c)
	mail.Time, mail.Source = time.Now(), r.Source
	mail.Restored = r.at.lost(m, h) // so that a second delivery waits with it
	ctx, cancel := context.WithTimeout(ctx, logTimeout*time.Duration(1+len(c.Files)))
	defer cancel()
	if r.Party != nil {
		party, err := r.Party(ctx, allowance.Sender, r.seat(), senderKey(h.From))
		if err != nil {
			return storeError{err}
		}
		mail.Baggage.Party = party.String()
	}
	for _, f := range c.Files {
		if err := r.Files.Add(ctx, &mail, f.Name, f.contentType(), bytes.NewReader(f.Data)); err != nil {
			return err
		}
	}
	if doubt == "" {
		if _, err := r.Fleet.Send(ctx, mail); err != nil {
			return storeError{err}
		}
		return nil
	}
	if err := r.Fleet.ParkUnsent(ctx, r.tenure, mail, doubt); err != nil {
		return storeError{err}
	}
	r.Log.Warn("email_parked", "seat", r.seat(), "uid", m.uid, "reason", doubt,
		"do", "tenure inbox parked "+r.seat()+" shows it; replay or drop it")
	return nil
}

// skipped logs the UID and the sender's domain, which let an operator find the message without naming a person.
func (r *reader) skipped(uid uint32, h Heading, why string) {
	_, domain, _ := strings.Cut(h.From, "@")
	r.Log.Info("email_skipped", "seat", r.seat(), "uid", uid, "domain", domain, "why", why)
	if why == skipForgedForm {
		r.Log.Warn("email_form_unverified", "seat", r.seat(), "uid", uid, "domain", domain,
			"do", "if your form sent this message, answer it in a mail client, and set up SPF or DKIM for the form's server so that it passes DMARC")
	}
}

func (r *reader) flush(ctx context.Context) error {
	if r.unsaved == 0 {
		return nil
	}
	return r.save(ctx)
}

func (r *reader) save(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, logTimeout)
	defer cancel()
	if err := r.Fleet.RecordEmailRead(ctx, r.tenure, r.at.EmailRead); err != nil {
		return fmt.Errorf("record the position: %w", err)
	}
	r.unsaved = 0
	return nil
}
