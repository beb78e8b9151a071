package email_test

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

const (
	account  = "support@shop.example"
	document = `company: {name: Shop}
roles:
  - {handle: boss, kind: human, email: boss@shop.example}
  - handle: support
    runner: {echo: {}}
    email_account: {address: ` + account + `, imap: "imaps://` + emailtest.Host + `", smtp: "smtps://` + emailtest.Host + `", password: p, allow: ["*"]}
`
)

// A desk is the seat support with its provider, and what the fleet keeps for it. It has no ledger, so a test sees
// every repeat.
type desk struct {
	*emailtest.Provider
	t       *testing.T
	journal channeltest.Journal
	router  *channel.Router
	readers *email.Readers
	log     seattest.Records
	uid     uint32 // of the newest message
	store   func(context.Context, events.Mail) (uint64, error)

	mu      sync.Mutex
	company company.Company
	record  []byte
	mail    []events.Mail
	parked  []events.Mail
}

// newDesk takes pairs of texts to replace in the document.
func newDesk(t *testing.T, replace ...string) *desk {
	d := &desk{Provider: emailtest.New(t, account), t: t}
	d.apply(replace...)
	d.startOutbox(t.Context())
	t.Cleanup(d.stop)
	return d
}

// startOutbox gives the readers that start later an outbox which ends with ctx.
func (d *desk) startOutbox(ctx context.Context) {
	d.router = &channel.Router{
		Outbox: channel.NewOutbox(&d.journal, d.log.Logger()),
		Role:   func(context.Context, string) (company.Role, bool) { return d.role(), true },
	}
	d.router.Add(d.mailer())
	go d.router.Outbox.Run(ctx)
}

func (d *desk) apply(replace ...string) {
	c, err := company.Parse("company.yaml", []byte(strings.NewReplacer(replace...).Replace(document)))
	if err != nil {
		d.t.Fatal(err)
	}
	d.mu.Lock()
	d.company = c
	d.mu.Unlock()
	if d.readers != nil {
		d.readers.Applied()
		advance(time.Second)
	}
}

func (d *desk) current() company.Company {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.company
}

func (d *desk) role() company.Role {
	role, _ := d.current().Role("support")
	return role
}

func (d *desk) mailer() *email.Mailer {
	secret := func(context.Context, string) (string, error) { return emailtest.Password, nil }
	return &email.Mailer{Access: email.Access{Secret: secret, Dial: d.Dial, Roots: d.Roots}, Company: d.current}
}

// start moves the seat to a new node, which is killed when ctx ends.
func (d *desk) start(ctx context.Context) {
	d.stop()
	readers := &email.Readers{
		Access: d.mailer().Access, Company: d.current, Fleet: holder{d, ctx, d.store}, Files: d, Notices: d.router, Log: d.log.Logger(),
	}
	established := make(chan struct{})
	close(established)
	held := component.Held{Established: established}
	held.Tenure.Lease = events.SeatLease("support")
	readers.Up(ctx, held)
	d.readers = readers
	advance(time.Second)
}

func (d *desk) stop() {
	if d.readers != nil {
		d.readers.Down(context.Background(), "support", component.Fenced)
	}
}

// advance moves fake time. It panics outside a synctest bubble.
func advance(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

func letter(from string, n int) string {
	return fmt.Sprintf("From: %s\nMessage-ID: <%d@a.example>\nSubject: Order\n\n%[2]d", from, n)
}

func (d *desk) deliver(messages ...string) (uid uint32) {
	for _, m := range messages {
		d.Deliver(account, m)
		d.uid++
	}
	return d.uid
}

// expect waits for a second, and checks the texts of the mail that has been stored since it was last called.
func (d *desk) expect(want ...string) []events.Mail {
	d.t.Helper()
	advance(time.Second)
	d.mu.Lock()
	defer d.mu.Unlock()
	mail, got := d.mail, []string(nil)
	for _, m := range mail {
		var data struct{ Text string }
		json.Unmarshal(m.Data, &data)
		got = append(got, data.Text)
	}
	if d.mail = nil; !slices.Equal(got, want) {
		d.t.Fatalf("the seat got %.20q, want %.20q\n%.3000s", got, want, d.log.String())
	}
	return mail
}

func (d *desk) position() (e events.EmailRead) {
	d.mu.Lock()
	defer d.mu.Unlock()
	json.Unmarshal(d.record, &e)
	return e
}

func (d *desk) Add(_ context.Context, m *events.Mail, name, mediaType string, r io.Reader) error {
	n, err := io.Copy(io.Discard, r)
	m.Attachments = append(m.Attachments, events.Attachment{Name: name, Type: mediaType, Bytes: n})
	return err
}

// A holder is one node's access to the fleet.
type holder struct {
	*desk
	alive context.Context
	store func(context.Context, events.Mail) (uint64, error)
}

func (h holder) Send(ctx context.Context, m events.Mail) (uint64, error) {
	if h.store != nil {
		return h.store(ctx, m)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.mail = append(h.mail, m)
	return 1, nil
}

func (h holder) ParkUnsent(_ context.Context, _ commands.Tenure, m events.Mail, _ string) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.parked = append(h.parked, m)
	return nil
}

func (h holder) LastEmailRead(context.Context, string) (events.EmailRead, error) {
	return h.position(), h.alive.Err()
}

func (h holder) RecordEmailRead(_ context.Context, _ commands.Tenure, e events.EmailRead) (err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if err = h.alive.Err(); err == nil {
		h.record, err = json.Marshal(e)
	}
	return err
}
