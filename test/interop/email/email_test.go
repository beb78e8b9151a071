package email_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/emersion/go-imap/v2/imapclient"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
)

// agent answers "Where is order 7?" with "Is it order 7?".
const agent = `read -r turn
order=${turn#*\"events\"*Where is }
echo "{\"type\":\"done\",\"reply\":\"Is it ${order%%\?*}?\"}"
`

// fleet is two nodes, which share a broker in the test's process.
type fleet struct {
	*site
	brokers *natstest.Brokers
	store   *broker.JetStream
	nodes   map[string]*launcher.Process
}

func newFleet(s *site) *fleet {
	f := &fleet{site: s, brokers: natstest.R1(s.tb), nodes: map[string]*launcher.Process{}}
	doc := "company: {name: Shop}\nroles:\n"
	for _, name := range []string{"support", "sales"} {
		doc += fmt.Sprintf(`  - handle: %s
    runner: {exec: [sh, %s/agent.sh]}
    concurrency: 8
    email_account: {address: %[1]s@shop.example, imap: "imaps://%[3]s", smtp: "smtps://%[4]s", password: mailbox, allow: ["*"]}
`, name, s.dir, s.imap, s.smtp)
	}
	s.write("company.yaml", doc)
	s.write("agent.sh", agent)
	s.must(os.Mkdir(filepath.Join(s.dir, "secrets"), 0o700))
	s.write("secrets/mailbox", password+"\n")
	f.start("a")
	s.await("both seats connect", func() bool { return f.logged("email_started") == 2 })
	f.store = f.brokers.Store(0)
	return f
}

func (f *fleet) start(id string) {
	f.nodes[id] = f.run(os.Getenv("TENURE_PROGRAM"), "run", "--node-id", id, "--data-dir", id, "--company", "company.yaml",
		"--secrets-dir", "secrets", "--api-listen", natstest.FreePorts(f.tb, 1)[0], "--seat-sweep-interval", "1s",
		"--stream-type", "external", "--stream-urls", f.brokers.Server(0).NodeURL(),
		"--coordination-type", "embedded-kv", "--coordination-lease-ttl-seconds", "6")
}

func (f *fleet) logged(text string) (n int) {
	for _, p := range f.nodes {
		n += strings.Count(p.Log.Text(), text)
	}
	return n
}

// count returns how many messages a stream has under a filter.
func (f *fleet) count(stream events.Stream, filter string) (n int) {
	subjects, err := f.store.Stream(stream).Subjects(f.tb.Context(), filter)
	f.must(err)
	for _, messages := range subjects {
		n += int(messages)
	}
	return n
}

// position returns how far support has read.
func (f *fleet) position() events.EmailRead {
	r, err := f.store.Stream(events.StreamFleet).Last(f.tb.Context(), f.store.Subjects().Email("support"))
	f.must(err)
	record, err := events.Decode(f.store.Subjects(), r)
	f.must(err)
	return record.Event.(events.EmailRead)
}

func id(n int) string { return fmt.Sprintf("<%d@a.example>", n) }

func letter(from string, n int) string {
	return fmt.Sprintf("From: %s\r\nMessage-ID: %s\r\nSubject: Order %d\r\n\r\nWhere is order %[3]d?\r\n", from, id(n), n)
}

func customer(n int) string { return fmt.Sprintf("c%d@a.example", n%7) }

func (f *fleet) answered(n int) {
	f.tb.Helper()
	f.await("a reply to "+id(n), func() bool { return len(f.replies()[id(n)]) > 0 })
}

func TestRealServers(t *testing.T) {
	s := newSite(t)
	s.deliver("support", letter(customer(0), 0)) // before the first connection
	f := newFleet(s)
	for _, step := range []struct {
		name string
		play func(*testing.T, *fleet)
	}{
		{"two seats that write to each other stop", twoSeatsStop},
		{"100 mails under kills get 100 replies", mailsUnderKills},
		{"a changed UIDVALIDITY repeats nothing", renumbering},
	} {
		began := time.Now()
		step.play(t, f)
		t.Logf("%s: %.0f s", step.name, time.Since(began).Seconds())
	}
}

func twoSeatsStop(t *testing.T, f *fleet) {
	f.deliver("support", letter("sales@shop.example", 500))
	f.answered(500)
	first := f.replies()[id(500)][0]
	f.deliver("sales", first.raw, letter(customer(1), 501)) // Mailpit delivers nothing itself
	f.answered(501)
	f.await("sales skips the reply", func() bool { return f.logged("why=automatic") == 1 })
	if all := f.replies(); len(all) != 2 || !strings.Contains(first.Get("To"), "sales@shop.example") {
		t.Fatalf("the replies are %v", all)
	}
}

// mailsUnderKills kills all nodes three times while replies flow. Each time another node takes over.
func mailsUnderKills(t *testing.T, f *fleet) {
	const kills = 3
	running := "a"
	for round := range kills + 1 {
		var batch []string
		for n := round*25 + 1; n <= round*25+25; n++ {
			batch = append(batch, letter(customer(n), n))
		}
		f.deliver("support", batch[:5]...)
		f.answered(round*25 + 1)
		if f.deliver("support", batch[5:]...); round < kills {
			f.answered(round*25 + 6)
			f.nodes[running].KillGroup()
			running = map[string]string{"a": "b", "b": "a"}[running]
			f.start(running)
		}
	}
	f.await("100 replies", func() bool { return len(f.replies()) == 102 })
	f.await("all posts end", func() bool { return f.posts() == 102 })
	all, twice := f.replies(), 0
	for n := 1; n <= 100; n++ {
		copies := all[id(n)]
		if len(copies) == 0 {
			t.Fatalf("%s has no reply", id(n))
		}
		for _, r := range copies {
			if r.Get("Message-Id") != copies[0].Get("Message-Id") || r.Get("To") != "<"+customer(n)+">" || !strings.Contains(r.raw, fmt.Sprintf("order %d?", n)) {
				t.Errorf("a reply to %s is\n%s", id(n), r.raw)
			}
		}
		twice += len(copies) - 1
	}
	// The gap: a copy needs an attempt whose outcome was not recorded.
	interrupted := f.count(events.StreamWork, "crewlet.work.*.reply.>") - 2*102
	if t.Logf("%d attempts were interrupted, and %d replies arrived twice", interrupted, twice); twice > interrupted || interrupted > kills*25 {
		t.Error("that is more than the kills explain")
	}
}

// posts counts the posts that have ended.
func (f *fleet) posts() (n int) {
	for from := uint64(1); ; {
		m, err := f.store.Stream(events.StreamWork).Next(f.tb.Context(), "crewlet.work.*.reply.>", from)
		if err != nil {
			return n
		}
		if r, _ := events.Decode(f.store.Subjects(), m); events.Name(r.Event) == "reply-posted" {
			n++
		}
		from = m.Seq + 1
	}
}

// renumbering counts what is stored, since the ledger would hide a repeat for seven days.
func renumbering(t *testing.T, f *fleet) {
	before := f.position()
	sent := func() (n int) {
		for _, c := range f.position().Senders {
			// Each new text also starts a counter, against loops.
			if slices.ContainsFunc(before.Senders, func(old events.EmailCount) bool { return old.Sender == c.Sender }) {
				n += c.Messages
			}
		}
		return n
	}
	stored := sent()
	for _, p := range f.nodes {
		p.KillGroup()
	}
	f.deliver("support", letter(customer(200), 200))
	f.renumber("support")
	f.deliver("support", letter(customer(201), 201))
	f.start("a")
	f.answered(200)
	f.answered(201)
	f.await("the folder is read", func() bool { return f.position().UID == before.UID+2 })
	after := f.position()
	if after.UIDValidity == before.UIDValidity || len(f.replies()) != 104 || after.Day == before.Day && sent() != stored+2 {
		t.Errorf("UIDVALIDITY went from %d to %d; %d messages have replies; %d were stored anew",
			before.UIDValidity, after.UIDValidity, len(f.replies()), sent()-stored)
	}
}

// BenchmarkArrivalToReply times a message from Dovecot to its reply in Mailpit, which bounds the start of its turn.
// x-idle compares that with a bare client that only waits in IDLE for the same message.
func BenchmarkArrivalToReply(b *testing.B) {
	f := newFleet(newSite(b))
	noticed := make(chan time.Time, 1000)
	bare, err := f.login("support", &imapclient.UnilateralDataHandler{Mailbox: func(m *imapclient.UnilateralDataMailbox) {
		if m.NumMessages != nil {
			noticed <- time.Now()
		}
	}})
	f.must(err)
	_, err = bare.Select("INBOX", nil).Wait()
	f.must(err)
	_, err = bare.Idle()
	f.must(err)
	var replied, idle, worst time.Duration
	for n := 0; b.Loop(); n++ {
		began := time.Now()
		f.deliver("support", letter(fmt.Sprintf("c%d@a.example", n), n))
		f.answered(n)
		took := time.Since(began)
		replied, idle, worst = replied+took, idle+(<-noticed).Sub(began), max(worst, took)
	}
	b.ReportMetric(worst.Seconds(), "worst-s")
	b.ReportMetric(replied.Seconds()/idle.Seconds(), "x-idle")
}
