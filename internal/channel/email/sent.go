package email

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/emersion/go-imap/v2"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	maxUnfiled   = 256 // copies of one account that wait
	filingLogins = 3   // attempts to log in for one copy
	filingGrace  = 3 * time.Second
)

// A Filer puts copies of sent replies into the accounts' sent folders. It works in the background, so the outbox
// records a reply as sent without waiting for its copy, and never learns of a failure. The copies that wait are only
// in memory. Each account has a goroutine while it has any, so that a server that hangs delays no other.
type Filer struct {
	access Access
	log    *slog.Logger
	filing sync.WaitGroup

	mu      sync.Mutex // guards what follows
	closed  bool
	waiting map[string]*copyQueue // by address; an account is listed as long as its goroutine runs
}

type copyQueue struct {
	copies []sentCopy
	cancel context.CancelFunc
}

type sentCopy struct {
	seat, id string // id is the Message-ID
	account  *company.EmailAccount
	raw      []byte
	erased   func() bool // whether its customer is
}

// NewFiler returns a filer. The caller must call Run.
func NewFiler(access Access, log *slog.Logger) *Filer {
	return &Filer{access: access, log: log, waiting: map[string]*copyQueue{}}
}

// Run waits until ctx ends, and then briefly for the copies that are not filed yet.
func (f *Filer) Run(ctx context.Context) error {
	<-ctx.Done()
	f.mu.Lock()
	f.closed = true
	f.mu.Unlock()
	defer time.AfterFunc(filingGrace, f.abandon).Stop()
	f.filing.Wait()
	return nil
}

func (f *Filer) abandon() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, q := range f.waiting {
		q.cancel()
	}
}

// add does not block.
func (f *Filer) add(ctx context.Context, c sentCopy) {
	f.mu.Lock()
	defer f.mu.Unlock()
	address := c.account.Address
	switch q := f.waiting[address]; {
	case f.closed:
		f.report(c, errors.New("the node is stopping"))
	case q == nil:
		ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
		f.waiting[address] = &copyQueue{[]sentCopy{c}, cancel}
		f.filing.Go(func() {
			defer cancel()
			f.drain(ctx, address)
		})
	case len(q.copies) >= maxUnfiled:
		f.report(c, errors.New("too many copies wait for the server"))
	default:
		q.copies = append(q.copies, c)
	}
}

func (f *Filer) drain(ctx context.Context, address string) {
	for c, ok := f.next(address); ok; c, ok = f.next(address) {
		if err := f.file(ctx, c); err != nil {
			f.report(c, err)
		}
	}
}

func (f *Filer) next(address string) (sentCopy, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	q := f.waiting[address]
	if len(q.copies) == 0 {
		delete(f.waiting, address)
		return sentCopy{}, false
	}
	c := q.copies[0]
	q.copies = q.copies[1:]
	return c, true
}

func (f *Filer) report(c sentCopy, err error) {
	f.log.Warn("email_unfiled", "seat", c.seat, "folder", c.account.Sent, "message", c.id, "err", err,
		"do", "check email_account.sent against the folder's name on the server, and the mailbox's quota; the reply itself was sent")
}

// file retries only the login. Repeating the rest could leave two copies.
func (f *Filer) file(ctx context.Context, c sentCopy) error {
	box, err := f.access.open(ctx, c.account)
	pauses := retry.Backoff(firstBackoff, maxBackoff)
	for n := 1; err != nil && n < filingLogins && retry.Sleep(ctx, pauses.NextBackOff()); n++ {
		box, err = f.access.open(ctx, c.account)
	}
	if err != nil {
		return err
	}
	defer box.close()
	if c.erased() { // whoever has cleared the folder of her mail would not look again
		return nil
	}
	client, name := box.client, c.account.Sent
	store := func() error {
		cmd := client.Append(name, int64(len(c.raw)), &imap.AppendOptions{Flags: []imap.Flag{imap.FlagSeen}})
		_, _ = cmd.Write(c.raw) // Wait reports a failure of either, with the server's reason
		_ = cmd.Close()
		_, err := cmd.Wait()
		return err
	}
	return box.within(commandTimeout, func() error {
		err := store()
		if refusal, ok := errors.AsType[*imap.Error](err); !ok || refusal.Code != imap.ResponseCodeTryCreate {
			return err
		}
		if err := client.Create(name, nil).Wait(); err != nil {
			return fmt.Errorf("the folder is missing, and cannot be created: %w", err)
		}
		f.log.Info("email_folder_created", "seat", c.seat, "folder", name)
		_ = client.Subscribe(name).Wait() // only so that mail programs show it
		return store()
	})
}
