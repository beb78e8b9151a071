package node_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
)

// alarmedShop is a fleet that alerts ada by e-mail, through the seat support.
type alarmedShop struct {
	*frontDesk
	provider *emailtest.Provider
	broken   atomic.Bool // turns fail
	seen     int         // messages
}

func inAlarmedShop(t *testing.T, supportKeys, moreRoles string, test func(*testing.T, *alarmedShop)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		doc := `company: {name: Shop, notices_from: support, alerts: [ada]}
roles:
  - {handle: ada, kind: human, email: ada@shop.example}
  - handle: support
    runner: {exec: [agent]}
    email_account: {address: ` + supportAddress + `, imap: "imap://localhost", smtp: "smtp://localhost", password: mailbox, allow: ["*"]}
    ` + supportKeys + "\n" + moreRoles
		test(t, &alarmedShop{frontDesk: &frontDesk{Fleet: seattest.New(t, 45*time.Second), t: t, doc: doc}, provider: emailtest.New(t, supportAddress)})
	})
}

func (*alarmedShop) Traits() runner.Traits { return runner.Traits{} }

func (s *alarmedShop) Run(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
	if s.broken.Load() {
		return runner.Reply{}, errors.New("a customer's secret")
	}
	return runner.Reply{JSON: []byte(`"done"`)}, nil
}

func (s *alarmedShop) start(id string, changes ...func(*node.Given)) *hosted {
	dir := s.t.TempDir()
	os.WriteFile(filepath.Join(dir, "mailbox"), []byte(emailtest.Password), 0o600)
	s.node = boot(s.t, s.Fleet, id, []byte(s.doc), func(g *node.Given) {
		g.Secrets.Dir = dir
		g.EmailDial = s.provider.Dial
		g.Runner = func(company.Role) runner.Runner { return s }
		for _, change := range changes {
			change(g)
		}
	})
	return s.node
}

// within checks that each wanted text comes in one message in that time, and that no other message does.
func (s *alarmedShop) within(d time.Duration, want ...string) {
	s.t.Helper()
	s.Advance(d)
	var got []string
	for _, m := range s.provider.Sent()[s.seen:] {
		got = append(got, m.To[0]+" "+strings.Join(strings.Fields(email.ParseContent(email.Heading{}, m.Raw).Text), " "))
	}
	s.seen += len(got)
	if len(got) != len(want) {
		s.t.Fatalf("sent %q, want %q", got, want)
	}
	for i, text := range got {
		if !strings.HasPrefix(text, "ada@shop.example "+want[i]) || strings.Contains(text, "secret") {
			s.t.Errorf("sent %q, want %q", text, want[i])
		}
	}
}

// The lost node had the duty, the seat that sends alerts, and other seats that no other node may run.
func TestAlertsOfALostNode(t *testing.T) {
	const pinned = "placement: {node: a}"
	var roles string
	for i := range 11 {
		roles += fmt.Sprintf("  - {handle: s%02d, runner: {echo: {}}, %s}\n", i, pinned)
	}
	inAlarmedShop(t, pinned, roles, func(_ *testing.T, s *alarmedShop) {
		a := s.start("a")
		s.within(time.Minute)
		b := s.start("b")
		a.twin.Kill()
		s.within(3*time.Minute, "Alert: lost node Lost nodes: a.")
		s.start("c")
		b.stop() // the duty moves, and a node that stops in order is not lost
		s.within(2 * time.Minute)
		s.within(3*time.Minute, "Alert: unserved seat Seats unserved for five minutes: s00, s01, s02, s03, s04, s05, s06, s07, s08, s09 and 2 more.")
		s.start("a")
		s.within(8*time.Minute, "Resolved: lost node, unserved seat")
	})
}

func TestAlertsOfACappedSender(t *testing.T) {
	inAlarmedShop(t, "budget: {turns: {day: 5}}", "", func(t *testing.T, s *alarmedShop) {
		s.start("a")
		s.Until(func() bool { return s.node.held() == 1 })
		for range 4 {
			s.api("POST /seats/support/mail?wait=1m", "{}", "200")
		}
		s.within(2*time.Minute, "Alert: cap at 80% Caps at 80% or more: turns a day for support (4 of 5, resets 2 Jan 00:00 UTC).")
		s.api("POST /seats/support/mail?wait=1m", "{}", "200")
		s.within(2*time.Minute, "Alert: cap reached")
		s.node.twin.Kill()
		s.start("a")
		s.within(3 * time.Minute)
		s.node.apply(t, []byte(strings.Replace(s.doc, "day: 5", "day: 50", 1)))
		s.within(2*time.Minute, "Resolved: cap reached Caps with room again: turns a day for support. As of")
	})
}

func TestAlertsOfAFailingSeat(t *testing.T) {
	inAlarmedShop(t, "", "", func(_ *testing.T, s *alarmedShop) {
		s.start("a")
		s.Until(func() bool { return s.node.held() == 1 })
		s.broken.Store(true)
		s.api("POST /seats/support/mail", "{}", "202")
		s.within(5 * time.Minute)
		s.within(2*time.Minute, "Alert: failing seat Seats failing for five minutes: support.")
		s.broken.Store(false)
		s.within(10*time.Minute, "Resolved: failing seat")
	})
}

func TestAlertsFromANodeWithoutAPI(t *testing.T) {
	inAlarmedShop(t, "", "", func(_ *testing.T, s *alarmedShop) {
		a := s.start("a")
		s.start("b", func(g *node.Given) { g.API = nil })
		s.within(time.Minute)
		a.twin.Kill()
		s.within(3*time.Minute, "Alert: lost node Lost nodes: a.")
	})
}
