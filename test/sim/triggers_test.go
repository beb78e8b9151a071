package sim_test

import (
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/slack"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/node"
)

const (
	schedulePeriod  = 7 * time.Second
	scheduleChannel = "C1"
)

// triggers give the first seat of every other seed a schedule whose replies go to a Slack that misbehaves.
type triggers struct {
	slack   *slacktest.Proxy
	faulty  []string // its channels; the driver's
	secrets string
	healed  atomic.Bool

	mu      sync.Mutex
	fired   []events.ScheduleFired
	mailed  map[string]bool // ids of mail with a reply address
	ended   map[string]bool // ids of mail whose turn ended its work
	dropped map[string]bool
}

func newTriggers(t *testing.T, seed uint64, workspace http.Handler) *triggers {
	x := &triggers{
		slack: slacktest.NewProxy(workspace), secrets: t.TempDir(),
		mailed: map[string]bool{}, ended: map[string]bool{}, dropped: map[string]bool{},
	}
	if err := os.WriteFile(filepath.Join(x.secrets, "bot"), []byte("BOT"), 0o600); err != nil {
		t.Fatal(err)
	}
	x.misbehave(seed, scheduleChannel, 6)
	return x
}

// misbehave has three of every so many requests in a channel go wrong.
func (x *triggers) misbehave(seed uint64, channel string, of int) {
	kinds := append(make([]slacktest.Fault, of-3), slacktest.LoseResponse, slacktest.Hang, slacktest.RateLimit(3))
	x.faulty = append(x.faulty, channel)
	for _, method := range []string{"chat.postMessage", "conversations.history"} {
		draw, faults := drawFor(seed, method, channel), make([]slacktest.Fault, 100)
		for i := range faults {
			faults[i] = kinds[draw.IntN(of)]
		}
		x.slack.Inject(method, channel, faults...)
	}
}

func (x *triggers) heal() {
	x.healed.Store(true)
	for _, channel := range x.faulty {
		x.slack.Inject("chat.postMessage", channel)
		x.slack.Inject("conversations.history", channel)
	}
}

func (w *world) triggerKeys(seat string) string {
	scheduled := seat == w.script.Seats[0] && w.script.Seed%2 == 0
	if !scheduled && !w.hasCustomers(seat) || !w.upgraded() {
		return ""
	}
	keys := ", slack: {token: bot, signing_secret: bot, allow: []}"
	if scheduled && !w.triggers.healed.Load() { // else the fleet would never come to rest
		keys += ", schedules: [{name: s, post_to: " + scheduleChannel + ", catchup: 10s, every: " + schedulePeriod.String() + "}]"
	}
	return keys
}

func (p *process) connectSlack(g *node.Given) {
	g.Secrets.Dir, g.Config.Slack.URL, g.SlackTransport = p.w.triggers.secrets, slacktest.URL, slackLink{p}
}

// slackLink is a process's way to Slack, which works while the broker is cut off.
type slackLink struct{ p *process }

func (l slackLink) RoundTrip(r *http.Request) (*http.Response, error) {
	if l.p.gate.wait(); l.p.dead.Load() {
		return nil, errNobody
	}
	defer l.p.gate.wait()
	defer pass(r.Context(), 400*time.Millisecond) // so that nodes die between a post and its record
	return l.p.w.triggers.slack.RoundTrip(r)
}

func (w *world) triggerMailed(m events.Mail, seq uint64) {
	if m.Baggage.ReplyTo != (slack.Address{Channel: scheduleChannel}).String() || m.Mailbox != events.Inbox {
		return
	}
	if m.Type == events.TaskAssigned {
		w.judge.Sent(m.Handle, m.ID, seq, time.Now())
	}
	w.triggers.mu.Lock()
	defer w.triggers.mu.Unlock()
	w.triggers.mailed[m.ID] = true
}

func (x *triggers) logged(e events.Event) {
	x.mu.Lock()
	defer x.mu.Unlock()
	switch e := e.(type) {
	case events.ScheduleFired:
		x.fired = append(x.fired, e)
	case events.TurnCompleted:
		x.ended[slack.Waking(e.EventIDs)] = e.Next == ""
	case events.MailParked:
		x.dropped[e.EventID] = true
	}
}

// checkTriggers reports what happened twice or never, and returns a mail that still lacks its post, or "".
func (w *world) checkTriggers() (unposted string, posts int) {
	x := w.triggers
	x.mu.Lock()
	defer x.mu.Unlock()
	for i, e := range x.fired {
		if i > 0 && e.Due.Sub(x.fired[i-1].Due) < time.Duration(e.Missed+1)*schedulePeriod {
			w.fault("a due time is recorded twice: %+v follows %+v", e, x.fired[i-1])
		}
		if e.Outcome == events.FireSent && !x.mailed["schedule:s:"+e.Due.Format(time.RFC3339)] {
			w.fault("%+v has no mail", e)
		}
	}
	posted := w.postsIn(scheduleChannel)
	for id := range x.mailed {
		if (x.ended[id] || x.dropped[id]) && posted[slackPost{id, channel.KindReply}] == "" && posted[slackPost{id, channel.KindApology}] == "" {
			unposted = id
		}
	}
	return unposted, len(posted)
}
