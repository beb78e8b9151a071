package node_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// restart stops node b of the shop, calls meanwhile, and starts the node again.
func (s *sagaShop) restart(meanwhile func()) {
	s.nodes["b"].stop()
	meanwhile()
	s.start("b", s.doc+sagaArchive)
	s.Until(func() bool { return s.nodes["b"].held() == 3 })
	s.Advance(s.nodes["a"].Config.Seat.SweepInterval) // until a has seen it
}

// sleepingShop is a shop whose seat support has worked for Zelda, and sleeps since its node was restarted.
func sleepingShop(t *testing.T) *sagaShop {
	s := newSagaShop(t, 4, "seat")
	s.write("zelda", "support", "meet", "meet")
	s.restart(func() {})
	s.wantAsleep("support", true)

	return s
}

func (s *sagaShop) wantAsleep(handle string, want bool) {
	s.t.Helper()
	s.Advance(100 * time.Millisecond)
	s.nodes["a"].answersWith(s.t, fmt.Sprintf(`{ seat(handle: %q) { state asleep } }`, handle), fmt.Sprintf(`{"state":"HELD","asleep":%t}`, want))
}

func TestASleepingSeatLooksHealthyAndIdle(t *testing.T) {
	inBubble(t, "", func(t *testing.T) {
		s := sleepingShop(t)
		writes := len(s.History(events.StreamMemories))
		s.Advance(10 * time.Minute)

		a := s.nodes["a"]
		a.answersWith(t, `{ seat(handle: "support") { asleep startError load { runningTurns waitingConversations concurrency } } }`,
			`{"asleep":true,"startError":null,"load":{"runningTurns":0,"waitingConversations":0,"concurrency":4}}`)
		a.answersWith(t, `{ fleet { heldCount load { waitingConversations } } }`, `{"heldCount":4,"load":{"waitingConversations":0}}`)
		if now := len(s.History(events.StreamMemories)); now != writes {
			t.Errorf("MEMORIES has grown from %d to %d messages", writes, now)
		}
		if cursor := s.cursor("support"); cursor.Epoch != 1 {
			t.Errorf("the cursor is at epoch %d, want that of the tenure before", cursor.Epoch)
		}
	})
}

func (s *sagaShop) cursor(handle string) events.CursorSnapshot {
	all := s.History(events.StreamCursor, s.Subjects.Cursor(handle, events.Inbox))
	_, _, cursor := all[len(all)-1].Event.(events.CursorEvent).Cursor()

	return cursor
}

func TestWhatNeedsASleepingSeatWakesIt(t *testing.T) {
	const accepted = ` { __typename }`
	for name, c := range map[string]struct{ request, want string }{
		"memory":    {`{ recall(handle: "support", query: "Heard") { hits { row { text } } } }`, "Heard: meet zelda"},
		"overview":  {`{ seat(handle: "support") { unknownCalls } }`, `"unknownCalls":0`},
		"rules":     {`{ checkCall(handle: "support", tool: "shop__refund", arguments: "{}") { __typename } }`, `"data":{"checkCall"`},
		"teaching":  {`mutation { teachSkill(handle: "support", name: "greet", summary: "Greets.", body: "Say hello.", reason: "test")` + accepted + ` }`, "Accepted"},
		"taking":    {`mutation { takeConversation(handle: "support", conversation: "zelda-meet")` + accepted + ` }`, "Accepted"},
		"rehearsal": {`mutation { rehearseMessage(handle: "support", text: "Hello", id: "r1") { __typename } }`, "200 "},
	} {
		inBubble(t, name, func(t *testing.T) {
			s := sleepingShop(t)
			if got := s.graphql("a", c.request); !strings.Contains(got, c.want) {
				t.Errorf("got %s\nwant %s", got, c.want)
			}
			s.wantAsleep("support", false)
			s.wantAsleep("night", true)
		})
	}
}

func TestAStopFindsNoTurnOnASleepingSeat(t *testing.T) {
	inBubble(t, "", func(t *testing.T) {
		s := sleepingShop(t)
		position, err := s.Op.Pause(t.Context(), "support", true, "test", "ops")
		if err != nil {
			t.Fatal(err)
		}
		s.nodes["a"].answersWith(t, fmt.Sprintf(`{ pausedTurn(handle: "support", position: "%d") { state } }`, position), `"NONE"`)

		s.write("boris", "support", "meet", "meet")
		if s.runs(sagaID("boris", "meet")) != 0 {
			t.Error("mail ran on a paused seat")
		}
	})
}

func TestAnErasureReachesASleepingSeat(t *testing.T) {
	inBubble(t, "", func(t *testing.T) {
		s := sleepingShop(t)
		if receipt := s.mutate("a", `erase(sender: "zelda@c.example", `+sagaReceipt); !strings.Contains(receipt, `"done":true`) {
			t.Fatalf("receipt: %s", receipt)
		}
		s.wantAsleep("support", false)
		s.expectGone("a", "zelda")
	})
}

// A sleeping seat listens only to its inbox. Other mail is found in the same way as mail whose wake-up was lost.
func TestMailWithoutAWakeUpWakesASeat(t *testing.T) {
	inBubble(t, "", func(t *testing.T) {
		s := sleepingShop(t)
		s.reflectionDue("support")
		s.Advance(s.TTL / 3)
		s.wantAsleep("support", false)
		s.wantAsleep("night", true)
	})
}

func (s *sagaShop) reflectionDue(handle string) {
	due := events.Mail{Handle: handle, Mailbox: events.Reflect, ID: "r", Type: events.ReflectionDue, Time: time.Now(), Data: []byte(`{}`)}
	if _, err := s.Op.Send(s.t.Context(), due); err != nil {
		s.t.Fatal(err)
	}
}

func TestASeatThatQuiescedAsleepStartsNoTurn(t *testing.T) {
	inBubble(t, "", func(t *testing.T) {
		s := &sagaShop{Fleet: seattest.New(t, 15*time.Second), t: t, nodes: map[string]*hosted{}}
		const doc = "company: {name: Shop}\nroles: [{handle: support, runner: {exec: [agent]}}]"
		s.start("b", doc)
		s.Until(func() bool { return s.nodes["b"].Host().Asleep("support") })
		s.start("a", doc)
		s.Advance(s.TTL)

		faults := s.nodes["b"].twin.Conn.Faults
		faults.Slow(events.StreamFleet, s.Subjects.Handoff("support"), 1, 0)             // the request
		faults.Slow(events.StreamFleet, s.Subjects.Handoff("support"), 1, 4*time.Second) // that it has quiesced
		s.mutate("a", `moveSeat(handle: "support", to: "a", reason: "test") { __typename }`)
		s.Advance(time.Second)
		s.write("boris", "support", "meet", "meet")
		if woke, runs := s.nodes["b"].logs.Count("seat_woke"), s.runs(sagaID("boris", "meet")); woke != 1 || runs != 0 {
			t.Errorf("during the move, the seat woke %d times and ran %d turns; want 1 and 0", woke, runs)
		}

		s.Until(func() bool { return s.nodes["a"].held() == 1 && s.runs(sagaID("boris", "meet")) == 1 })
	})
}

func TestASeatWithWorkDoesNotSleep(t *testing.T) {
	for name, prepare := range map[string]func(*sagaShop){
		"a job": func(s *sagaShop) {
			s.write("zelda", "support", "refund", "refund")
			s.restart(func() {})
		},
		"a reflection": func(s *sagaShop) {
			s.restart(func() { s.reflectionDue("support") })
		},
		"mail that the log has lost": func(s *sagaShop) {
			s.write("zelda", "support", "fail", "fail")
			s.restart(func() {
				if err := s.Conn.Stream(events.StreamMail).Delete(s.t.Context(), s.cursor("support").Open[0].Seq); err != nil {
					s.t.Fatal(err)
				}
			})
		},
		"a holder that was fenced": func(s *sagaShop) {
			s.mutate("a", `fenceSeat(handle: "support", reason: "test") { __typename }`)
			s.restart(func() {})
		},
	} {
		inBubble(t, name, func(t *testing.T) {
			s := newSagaShop(t, 4, "seat")
			prepare(s)
			if s.nodes["b"].logs.Count(`seat_attached.*seat=support.*asleep=false`) != 1 {
				t.Error("the seat did not start awake")
			}
			s.wantAsleep("night", true)
		})
	}
}

func TestASeatThatPollsIsAwake(t *testing.T) {
	const account = `, email_account: {address: ` + supportAddress + `, imap: "imap://localhost", smtp: "smtp://localhost", password: mailbox, allow: ["*"]}`
	inBubble(t, "", func(t *testing.T) {
		f := newFleet(t)
		secrets := t.TempDir()
		provider := emailtest.New(t, supportAddress)
		if err := os.WriteFile(filepath.Join(secrets, "mailbox"), []byte(emailtest.Password), 0o600); err != nil {
			t.Fatal(err)
		}
		doc := func(keys string) []byte {
			return []byte("company: {name: Acme}\nroles: [{handle: dev, runner: {echo: {}}" + keys + "}]")
		}
		start := func(keys string) *hosted {
			h := boot(t, f, "a", doc(keys), func(g *node.Given) { g.Secrets.Dir, g.EmailDial = secrets, provider.Dial })
			f.Until(func() bool { return h.held() == 1 })
			return h
		}

		h := start("")
		f.Until(func() bool { return h.Host().Asleep("dev") })
		h.apply(t, doc(account))
		f.Until(func() bool { return h.logs.Count("seat_woke") == 1 })

		h.stop()
		if start(account).logs.Count(`seat_attached.*asleep=false`) != 1 {
			t.Error("the seat did not start awake")
		}
	})
}

// If the seat slept again, it would look healthy until its next mail.
func TestAFailureToWakeStaysVisible(t *testing.T) {
	inBubble(t, "", func(t *testing.T) {
		s := sleepingShop(t)
		s.nodes["b"].twin.Conn.Faults.Refuse(events.StreamMemories, s.Subjects.MemoryTenure("support"), 1000, fmt.Errorf("the disk is full"))
		s.graphql("a", `{ seat(handle: "support") { unknownCalls } }`)
		s.Advance(5 * time.Minute)
		s.nodes["a"].answersWith(t, `{ seat(handle: "support") { startError } }`, "the disk is full")
	})
}

func TestTenuresThatSleptRaiseNoAlarmAboutTheMemory(t *testing.T) {
	inBubble(t, "", func(t *testing.T) {
		s := sleepingShop(t)
		s.restart(func() {})
		s.write("boris", "support", "meet", "meet")
		if n := s.nodes["b"].logs.Count("memory_stream_swapped"); n != 0 || s.runs(sagaID("boris", "meet")) != 1 {
			t.Errorf("%d alarms, and the mail ran %d times", n, s.runs(sagaID("boris", "meet")))
		}
	})
}

// mailboxUser is a part of an embedding program, which expects its seat's cursors.
type mailboxUser struct{ component.Part }

func (mailboxUser) Name() string                                       { return "given" }
func (mailboxUser) Down(context.Context, string, component.Mode) error { return nil }

func (mailboxUser) Up(_ context.Context, s component.Held) error {
	if s.Mailboxes[events.Inbox] == nil {
		return fmt.Errorf("no inbox")
	}

	return nil
}

func TestNoSeatSleepsWithAGivenPart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		h := boot(t, f, "a", fleettest.Echoes(1, ""), func(g *node.Given) { g.Parts = []component.Part{mailboxUser{}} })
		f.Until(func() bool { return h.held() == 1 })
		if h.Host().Asleep(fleettest.SeatName(0)) {
			t.Error("the seat sleeps")
		}
	})
}
