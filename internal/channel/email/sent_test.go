package email_test

import (
	"bytes"
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/emersion/go-imap/v2"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
	"github.com/seat-tenure/tenure/internal/config/texts"
	"github.com/seat-tenure/tenure/internal/mail/links"
	"github.com/seat-tenure/tenure/internal/turn"
)

const sentFolder = "Gesendete Entwürfe & 送信"

// A filingDesk has a sent folder.
type filingDesk struct {
	*desk
	sender  *email.Mailer
	quit    context.CancelFunc
	stopped chan error
	posts   int
}

func newFilingDesk(t *testing.T, replace ...string) *filingDesk {
	// Without TLS, which takes 5 s to close over a pipe.
	replace = append(replace, "smtps://"+emailtest.Host, "smtp://localhost", "allow:", "sent: "+sentFolder+", allow:")
	d := &filingDesk{desk: newDesk(t, replace...)}
	d.sender = d.mailer()
	d.sender.Tokens = &email.TokenCache{Transport: d.Provider}
	d.fileWith(d.sender.Access)
	t.Cleanup(func() { advance(time.Minute) })
	return d
}

// fileWith starts a filer, which takes the place of any earlier one.
func (d *filingDesk) fileWith(access email.Access) {
	filer, stopped := email.NewFiler(access, d.log.Logger()), make(chan error, 1)
	ctx, quit := context.WithCancel(d.t.Context())
	d.sender.Filer, d.quit, d.stopped = filer, quit, stopped
	go func() { stopped <- filer.Run(ctx) }()
}

func (d *filingDesk) post(kind string) channel.Post {
	d.posts++
	return channel.Post{Seat: "support", Role: d.role(), Kind: kind, ID: strconv.Itoa(d.posts), To: "mailto:boss", Text: "[**Sales**](https://a.example)"}
}

// send checks that a post is sent without any wait.
func (d *filingDesk) send(kind string) {
	d.t.Helper()
	began := time.Now()
	if _, err := d.sender.Send(d.t.Context(), d.post(kind)); err != nil || time.Since(began) > 0 {
		d.t.Fatalf("after %v: %v", time.Since(began), err)
	}
}

// sendAsSales sends a post from another account, which logs in as the same user.
func (d *filingDesk) sendAsSales(kind string) {
	d.t.Helper()
	p := d.post(kind)
	sales := *p.Role.EmailAccount
	sales.Address = "sales@shop.example"
	if sales.OAuth != nil {
		client := *sales.OAuth
		client.ClientID = "sales"
		sales.OAuth = &client
	}
	p.Role.EmailAccount = &sales
	if _, err := d.sender.Send(d.t.Context(), p); err != nil {
		d.t.Fatal(err)
	}
}

func (d *filingDesk) logged(text string) int { return strings.Count(d.log.String(), text) }

func TestAReplyWithoutMarkdownHasOnePart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newFilingDesk(t)
		p := d.post(channel.KindReply)
		p.Text = "It left today.\n\nAda"
		if _, err := d.sender.Send(t.Context(), p); err != nil {
			t.Fatal(err)
		}
		if raw := string(d.Sent()[0].Raw); strings.Contains(raw, "multipart") || !strings.Contains(raw, "It left today.") {
			t.Errorf("sent %s", raw)
		}
	})
}

func TestAPersonsReplyIsSentAsTypedAndFiled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newFilingDesk(t)
		d.send(channel.KindPerson)
		advance(time.Second)
		raw := string(d.Sent()[0].Raw)
		if _, c := parse(raw); strings.Contains(raw, "multipart") || strings.Contains(raw, "Auto-") || c.Text != d.post("").Text || len(d.Copies()) != 1 {
			t.Errorf("filed %d copies of %s", len(d.Copies()), raw)
		}
	})
}

func TestTheLimitsAreToldInTheRolesLanguage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newFilingDesk(t)
		p := d.post(channel.KindTooLarge)
		p.Role.Texts = texts.Set{Language: "de"}
		if _, err := d.sender.Send(t.Context(), p); err != nil {
			t.Fatal(err)
		}
		if _, c := parse(string(d.Sent()[0].Raw)); !strings.Contains(c.Text, "Eine Nachricht darf 10 Dateien") {
			t.Errorf("sent %q", c.Text)
		}
	})
}

func TestOnlyRepliesAreRenderedAndFiled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newFilingDesk(t)
		for _, kind := range []string{channel.KindReply, channel.KindReply, channel.KindDirect, channel.KindNotice, channel.KindApology} {
			d.send(kind)
			advance(time.Second)
		}
		sent, copies := d.Sent(), d.Copies()
		if len(copies) != 2 || d.logged("email_folder_created") != 1 {
			t.Fatalf("%d copies\n%s", len(copies), d.log.String())
		}
		for i, c := range copies {
			if c.Folder != sentFolder || !slices.Equal(c.Flags, []imap.Flag{imap.FlagSeen}) || !bytes.Equal(c.Raw, sent[i].Raw) {
				t.Errorf("%s has, as %v:\n%s", c.Folder, c.Flags, c.Raw)
			}
		}
		for i, s := range sent {
			h, c := parse(string(s.Raw))
			rendered := bytes.Contains(s.Raw, []byte("<strong>")) && c.Text == "Sales (https://a.example)" && h.Subject == "support: "+c.Text
			untouched := !bytes.Contains(s.Raw, []byte("multipart")) && c.Text == d.post("").Text
			if i < 2 && !rendered || i >= 2 && !untouched {
				t.Errorf("message %d is\n%s", i, s.Raw)
			}
		}
	})
}

func TestAReplyThatQuotesADecisionLinkIsNotFiled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newFilingDesk(t)
		p := d.post(channel.KindReply)
		p.Text = "[Decide](https://shop.example" + links.Path + string(links.New("boss")) + ")"
		_, err := d.sender.Send(t.Context(), p)
		advance(time.Second)
		if err != nil || len(d.Copies()) > 0 || bytes.Contains(d.Sent()[0].Raw, []byte("multipart")) {
			t.Errorf("%v, and %d copies", err, len(d.Copies()))
		}
	})
}

// Some folders show all mail of an account.
func TestACopyIsNotReadAsMail(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newFilingDesk(t, `["*"]`, `["*"], forms: "@shop.example"`)
		d.start(t.Context())
		d.send(channel.KindReply)
		advance(time.Second)
		d.deliver(string(d.Copies()[0].Raw), letter("ada@a.example", 1))
		d.expect("1")
	})
}

func TestTheCopyOfAnErasedCustomerIsDropped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newFilingDesk(t)
		var erased atomic.Bool
		router := &channel.Router{
			Outbox: d.router.Outbox, Role: d.router.Role, Fence: func(string, uint64) error { return nil },
			Erased: func(chain string) bool { return erased.Load() && chain == "kim" },
		}
		router.Add(d.sender)
		d.Fail(emailtest.Faults{HangAppend: true})
		for _, chain := range []string{"first", "kim", "lee"} {
			reply := turn.Delivery{Chain: chain, ReplyTo: "mailto:boss", Completion: events.TurnCompleted{
				EventIDs: []string{chain}, Outcome: events.OutcomeDone, Reply: []byte(`"For ` + chain + `"`),
			}}
			reply.Tenure.Lease = events.SeatLease("support")
			router.Deliver(t.Context(), reply)
			advance(time.Second)
		}
		erased.Store(true)
		d.Fail(emailtest.Faults{})
		advance(time.Hour)
		if copies := d.Copies(); len(d.Sent()) != 3 || len(copies) != 1 || !bytes.Contains(copies[0].Raw, []byte("For lee")) {
			t.Errorf("%d messages, %d copies\n%s", len(d.Sent()), len(copies), d.log.String())
		}
	})
}

func TestAFailureToFileLeavesTheReplySent(t *testing.T) {
	for reason, faults := range map[string]emailtest.Faults{
		"is missing, and cannot be created": {NoCreate: true},
		"the mailbox is full":               {Full: true},
		"did not respond":                   {HangAppend: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := newFilingDesk(t)
			d.Fail(faults)
			d.send(channel.KindReply)
			d.send(channel.KindReply)
			advance(time.Hour)
			if len(d.Sent()) != 2 || d.logged(reason) != 2 || d.logged("email_folder_created") != 0 {
				t.Errorf("%s: %d messages\n%s", reason, len(d.Sent()), d.log.String())
			}
		})
	}
}

func TestFilingGivesUpALogin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newFilingDesk(t, "imaps://"+emailtest.Host, "imaps://"+emailtest.Host+":1")
		d.send(channel.KindReply)
		advance(time.Minute)
		if d.logged("connection refused") != 1 {
			t.Error(d.log.String())
		}
	})
}

func TestFilingGivesUpALoginThatHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newFilingDesk(t)
		access := d.sender.Access
		access.Secret = func(ctx context.Context, _ string) (string, error) {
			<-ctx.Done()
			return "", ctx.Err()
		}
		d.fileWith(access)
		d.send(channel.KindReply)
		advance(time.Hour)
		if d.logged("did not respond") != 1 {
			t.Error(d.log.String())
		}
	})
}

func TestFilingWaitsOutABriefOutageAndHangsUpAfterEachCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newFilingDesk(t)
		access, began := d.sender.Access, time.Now()
		previous := func() error { return context.Canceled } // a connection lasts as long as its context
		access.Dial = func(ctx context.Context, network, addr string) (net.Conn, error) {
			if time.Since(began) == 0 {
				return nil, errors.New("connection refused")
			}
			if previous() == nil {
				t.Error("the connection of the copy before is still open")
			}
			previous = ctx.Err
			return d.Dial(ctx, network, addr)
		}
		d.fileWith(access)
		d.send(channel.KindReply)
		d.send(channel.KindReply)
		advance(time.Minute)
		if len(d.Copies()) != 2 {
			t.Error(d.log.String())
		}
	})
}

func TestAnAccountThatHangsDelaysNoOthersCopy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newFilingDesk(t)
		d.Fail(emailtest.Faults{HangAppend: true})
		d.send(channel.KindReply)
		synctest.Wait()
		d.Fail(emailtest.Faults{})
		d.sendAsSales(channel.KindReply)
		advance(time.Second)
		if len(d.Copies()) != 1 {
			t.Errorf("%d copies\n%s", len(d.Copies()), d.log.String())
		}
		advance(time.Hour)
	})
}

func TestCopiesThatWaitAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newFilingDesk(t)
		d.Fail(emailtest.Faults{HangAppend: true})
		d.send(channel.KindReply)
		synctest.Wait()
		for range 257 {
			d.send(channel.KindReply)
		}
		began := time.Now()
		d.quit()
		<-d.stopped
		d.send(channel.KindReply)
		if d.logged("too many copies") != 1 || d.logged("is stopping") != 1 || d.logged("email_unfiled") != 259 || time.Since(began) != 3*time.Second {
			t.Errorf("stopping took %v\n%.2000s", time.Since(began), d.log.String())
		}
	})
}

func TestAStoppingNodeFilesWhatWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newFilingDesk(t)
		d.send(channel.KindReply)
		d.quit()
		<-d.stopped
		if len(d.Copies()) != 1 {
			t.Error(d.log.String())
		}
	})
}
