package email

import (
	"context"
	"io"
	"log/slog"
	"reflect"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

// Recorder stores mail and positions; *commands.Shell does.
type Recorder interface {
	Send(ctx context.Context, m events.Mail) (uint64, error)
	ParkUnsent(ctx context.Context, t commands.Tenure, m events.Mail, reason string) error
	LastEmailRead(ctx context.Context, handle string) (events.EmailRead, error)
	RecordEmailRead(ctx context.Context, t commands.Tenure, e events.EmailRead) error
}

// FileStore keeps the files of mail; *attach.Store does.
type FileStore interface {
	Add(ctx context.Context, mail *events.Mail, name, mediaType string, r io.Reader) error
}

// Notifier posts notices; *channel.Router does.
type Notifier interface {
	Notify(ctx context.Context, p channel.Post)
	Post(ctx context.Context, p channel.Post) (again time.Time, failed error)
}

// Readers is the part of each seat that reads its account, if it has one.
type Readers struct {
	Access
	Company func() company.Company
	Fleet   Recorder
	Files   FileStore
	Notices Notifier
	// Party, if not nil, names the party of a sender.
	Party func(ctx context.Context, kind allowance.Kind, seat, name string) (allowance.Party, error)
	// Blocked, if not nil, reports whether a sender's mail is to be dropped.
	Blocked func(ctx context.Context, sender string) (bool, error)
	// Taken, if not nil, reports whether a person has a conversation of a seat that this node holds.
	Taken  func(seat, conversation string) bool
	Source string // of the mail
	Log    *slog.Logger
	Health health.Reporter

	mu    sync.Mutex // guards what follows
	seats map[string]*reading
	room  *semaphore.Weighted // bytes of large messages in memory
}

// reading is the state of one held seat.
type reading struct {
	component.Held
	account *company.EmailAccount
	reader  *reader // of account; nil without one
	start   func() (context.Context, context.CancelFunc)
	stop    context.CancelFunc // nil until a reader has started
	done    chan struct{}      // closed when the newest reader has ended
}

// Name implements component.Part.
func (*Readers) Name() string { return "email" }

// Warm implements component.Part.
func (*Readers) Warm(context.Context, string) error { return nil }

// Up implements component.Part. It does not wait for the server: a seat has other work than e-mail.
func (rs *Readers) Up(ctx context.Context, held component.Held) error {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	if rs.seats == nil {
		rs.seats, rs.room = map[string]*reading{}, semaphore.NewWeighted(maxMessage)
	}
	s := &reading{Held: held, start: func() (context.Context, context.CancelFunc) { return context.WithCancel(context.WithoutCancel(ctx)) }}
	rs.seats[held.Tenure.Lease.ID] = s
	rs.follow(s, rs.Company()) //nolint:contextcheck // s.start derives from ctx, also for later revisions
	return nil
}

// Applied is told that the node has a new revision of the company. It does not block.
func (rs *Readers) Applied() {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	c := rs.Company()
	for _, s := range rs.seats {
		if s.start != nil {
			rs.follow(s, c)
		}
	}
}

// follow replaces a seat's reader if its account has changed.
func (rs *Readers) follow(s *reading, c company.Company) {
	role, _ := c.Role(s.Tenure.Lease.ID)
	if reflect.DeepEqual(role.EmailAccount, s.account) {
		return
	}
	if s.stop != nil {
		s.stop()
	}
	if s.account, s.reader = role.EmailAccount, nil; s.account == nil {
		return
	}
	if s.account.IMAP.Addr == "" { // it only sends
		return
	}

	r := &reader{Readers: rs, tenure: s.Tenure, account: s.account, notices: map[string]channel.Post{}}
	ctx, stop := s.start()
	previous, done := s.done, make(chan struct{})
	s.reader, s.stop, s.done = r, stop, done
	go func() {
		defer close(done)
		if previous != nil {
			<-previous
		}
		select {
		case <-s.Established:
			r.run(ctx)
		case <-ctx.Done():
		}
	}()
}

// Down implements component.Part.
func (rs *Readers) Down(ctx context.Context, handle string, _ component.Mode) error {
	rs.mu.Lock()
	s := rs.seats[handle]
	if s != nil {
		s.start = nil // no revision starts another reader
	}
	rs.mu.Unlock()
	if s != nil && s.stop != nil {
		s.stop()
		select {
		case <-s.done:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	rs.mu.Lock()
	defer rs.mu.Unlock()
	delete(rs.seats, handle)
	return nil
}

// Unread says, for each seat here that cannot read its account, why not.
func (rs *Readers) Unread() map[string]string {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	why := map[string]string{}
	for handle, s := range rs.seats {
		if s.reader == nil {
			continue
		}
		if unread := s.reader.unread.Load(); unread != nil {
			why[handle] = *unread
		}
	}
	return why
}

// reserve waits until the node has room for a large message.
func (rs *Readers) reserve(ctx context.Context, size int64) (release func(), _ error) {
	size = min(max(size, headBytes), maxMessage)
	return func() { rs.room.Release(size) }, rs.room.Acquire(ctx, size)
}
