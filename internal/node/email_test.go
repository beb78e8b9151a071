package node_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
)

const (
	supportAddress = "support@shop.example"
	mailroomDoc    = `company: {name: Shop}
roles:
  - {handle: ada, kind: human, email: ada@shop.example}
  - {handle: store, runner: {echo: {}}}
  - handle: support
    runner: {exec: [agent]}
    concurrency: 4
    supervisor: ada
    email_account: {address: ` + supportAddress + `, imap: "imap://localhost", smtp: "smtp://localhost", password: mailbox, allow: ["*"], max_replies: 5}
`
)

// mailroom is a fleet whose seat support has an e-mail account. Its agent is that of the front desk.
type mailroom struct {
	*frontDesk
	provider *emailtest.Provider
}

func inMailroom(t *testing.T, moreKeys string, test func(*testing.T, *mailroom)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		m := &mailroom{provider: emailtest.New(t, supportAddress)}
		m.frontDesk = &frontDesk{Fleet: seattest.New(t, 15*time.Second), t: t, doc: mailroomDoc + moreKeys}
		m.takeOver()
		test(t, m)
	})
}

// takeOver kills the node, if there is one, and waits until a new one has the seats.
func (m *mailroom) takeOver() {
	if m.node != nil {
		m.node.twin.Kill()
	}
	dir := m.t.TempDir()
	os.WriteFile(filepath.Join(dir, "mailbox"), []byte(emailtest.Password), 0o600)
	m.boots++
	m.node = boot(m.t, m.Fleet, fmt.Sprint("n", m.boots), []byte(m.doc), func(g *node.Given) {
		g.Secrets.Dir = dir
		g.EmailDial = m.provider.Dial
		g.Runner = func(company.Role) runner.Runner { return m.frontDesk }
	})
	m.Until(func() bool { return m.node.held() == 2 })
	m.Advance(time.Second)
}

func (m *mailroom) write(from, id, rest string) {
	m.provider.Deliver(supportAddress, fmt.Sprintf("From: %s\nMessage-ID: <%s@a.example>\nSubject: Order\n%s", from, id, rest))
}

// awaitSent returns the recipient and the text of each message, once there are n.
func (m *mailroom) awaitSent(n int) (sent []string) {
	m.Until(func() bool { return len(m.provider.Sent()) >= n })
	m.Advance(time.Minute)
	for _, s := range m.provider.Sent() {
		sent = append(sent, s.To[0]+" "+email.ParseContent(email.Heading{}, s.Raw).Text)
	}
	return sent
}

func TestEmailAcrossAKill(t *testing.T) {
	inMailroom(t, "", func(t *testing.T, m *mailroom) {
		m.write("Bob <bob@b.example>", "1", "Content-Type: multipart/mixed; boundary=b\n\n--b\n\nslow\n--b\n"+
			"Content-Type: image/png; name=\"=?utf-8?Q?../a=0A.png?=\"\n\npixels\n--b--")
		m.Advance(time.Second)
		m.mu.Lock()
		if len(m.turns) != 1 {
			t.Fatalf("a second after the e-mail, %d turns have started", len(m.turns))
		}
		event := m.turns[0].Events[0]
		m.mu.Unlock()
		if files := event.Attachments; event.Sender != "email:bob@b.example" || len(files) != 1 || files[0].Bytes != 6 || strings.ContainsAny(files[0].Name, "/\n") {
			t.Errorf("the turn got %+v", event)
		}
		m.write("bob@b.example", "2", "In-Reply-To: <1@a.example>\n\nask store")
		m.takeOver()
		if got, want := fmt.Sprint(m.awaitSent(2)), "[bob@b.example re: slow bob@b.example re: in stock]"; got != want {
			t.Errorf("sent %s, want %s", got, want)
		}
	})
}

func TestEmailNeverSpeaksAsAPerson(t *testing.T) {
	inMailroom(t, "", func(t *testing.T, m *mailroom) {
		m.write("ada@shop.example", "1", "\nask ada")
		m.awaitSent(1)
		m.write("ada <ada@shop.example>", "2", "Authentication-Results: mx; dmarc=pass\nReferences: <1@a.example>\n\nyes")
		// The question stays open, and the message is ordinary mail.
		want := "[ada@shop.example " + channel.Notice(channel.KindNotice) + " ada@shop.example re: yes]"
		if got := fmt.Sprint(m.awaitSent(2)); got != want || m.turns[1].Resume != nil {
			t.Errorf("sent %s, want %s; the second turn resumes %v", got, want, m.turns[1].Resume)
		}
	})
}

func TestASeatMayStaySilent(t *testing.T) {
	inMailroom(t, "", func(t *testing.T, m *mailroom) {
		m.write("ada@shop.example", "1", "To: bob@b.example\nCc: "+supportAddress+"\n\nnot for me. NO_REPLY")
		m.write("ada@shop.example", "2", "In-Reply-To: <1@a.example>\n\nhello")
		if got := fmt.Sprint(m.awaitSent(1)); got != "[ada@shop.example re: hello]" {
			t.Errorf("sent %s", got)
		}
		if turns := m.ran(); len(turns) != 2 || !strings.Contains(turns[0].Briefing.Readers, "NO_REPLY") {
			t.Errorf("the turns were %+v", turns)
		}
	})
}

// TestEmailLoopEnds plays an autoresponder that does not mark its messages, while old positions are pruned and
// the seat moves.
func TestEmailLoopEnds(t *testing.T) {
	inMailroom(t, "", func(t *testing.T, m *mailroom) {
		for n := 0; n == len(m.provider.Sent()) && n < 20; n++ {
			m.write("robot@b.example", fmt.Sprint(n), "\nThank you")
			if m.Advance(5 * time.Second); n == 2 {
				m.Advance(20 * time.Minute)
				if kept := m.History(events.StreamFleet, m.Subjects.Email("support")); len(kept) != 1 {
					t.Errorf("%d positions are kept", len(kept))
				}
				m.takeOver()
			}
		}
		if sent := m.awaitSent(0); len(sent) != 6 || !strings.HasSuffix(sent[5], channel.Notice(channel.KindTooMany)) {
			t.Errorf("sent %q", sent)
		}
	})
}

func TestEmailReport(t *testing.T) {
	inMailroom(t, `    schedules: [{name: hourly, every: 10m, data: {text: sales}, post_to: "mailto:ada"}]`, func(t *testing.T, m *mailroom) {
		m.Advance(10 * time.Minute)
		if got := fmt.Sprint(m.awaitSent(1)); got != "[ada@shop.example re: sales]" {
			t.Errorf("sent %s", got)
		}
		if told := m.ran()[0].Briefing.Readers; strings.Contains(told, "NO_REPLY") {
			t.Errorf("a report is offered silence: %s", told)
		}
	})
}

func TestANodeWithoutTheMailboxsSecretDoesNotTakeTheSeat(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, 15*time.Second)
		node := boot(t, f, "a", []byte(mailroomDoc), func(g *node.Given) {
			g.Secrets.Dir, g.EmailDial = t.TempDir(), emailtest.New(t, supportAddress).Dial
		})
		if f.Advance(time.Minute); node.held() != 1 {
			t.Errorf("it holds %d seats, want only the one without a mailbox", node.held())
		}
	})
}

func TestAStoppingNodeAccountsForItsCopies(t *testing.T) {
	inMailroom(t, "", func(t *testing.T, m *mailroom) {
		m.node.apply(t, []byte(strings.Replace(mailroomDoc, "max_replies: 5", "sent: Sent", 1)))
		m.Advance(5 * time.Second)
		m.provider.Fail(emailtest.Faults{HangAppend: true})
		m.write("ada@shop.example", "1", "\nhello")
		m.Until(func() bool { return len(m.provider.Sent()) == 1 })
		m.Advance(time.Second)
		if m.node.stop(); m.node.logs.Count("msg=email_unfiled") != 1 {
			t.Error("the node has stopped, and the copy is neither filed nor logged")
		}
	})
}
