package conversation_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/work/conversation"
	"github.com/seat-tenure/tenure/internal/work/outcome"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/projections/rowstest"
)

var epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func at(position uint64) time.Time { return epoch.Add(time.Duration(position) * time.Second) }

func completed(position uint64, handle string, d events.TurnDetail, edit ...func(*events.TurnCompleted)) events.Recorded {
	id := fmt.Sprint("m", position)
	d.Type = cmp.Or(d.Type, events.ExternalNotification)
	e := events.TurnCompleted{Handle: handle, EventID: id, EventIDs: []string{id}, Outcome: events.OutcomeDone, Reply: json.RawMessage(`{"text":"re ` + id + `"}`), Detail: &d}
	for _, fn := range edit {
		fn(&e)
	}
	return events.Recorded{Stream: events.StreamWork, Seq: position, At: at(position), Event: e}
}

// desk is a node's view and index.
type desk struct {
	t        *testing.T
	rows     rowstest.Memory
	position uint64
	index    conversation.Index
	open     conversation.Open
}

func newDesk(t *testing.T) *desk { return &desk{t: t, rows: rowstest.Memory{}} }

func (d *desk) turn(handle string, detail events.TurnDetail, edit ...func(*events.TurnCompleted)) {
	d.t.Helper()
	d.position++
	if err := projections.Apply(d.rows, completed(d.position, handle, detail, edit...)); err != nil {
		d.t.Fatal(err)
	}
}

func (d *desk) mail(key, id string, state outcome.State, parked uint64) {
	d.position++
	d.open.AddMail(conversation.Message{State: state, At: at(d.position), Parked: parked, Mail: events.Mail{
		Handle: "shop", ID: id, Type: events.TaskAssigned, Conversation: key, Sender: "chat:" + key, Data: json.RawMessage(`"` + id + `"`),
	}})
}

// list follows the cursors to the end.
func list(tb testing.TB, x *conversation.Index, v conversation.View, open conversation.Open, q conversation.Query) (all []conversation.Status) {
	tb.Helper()
	if q.Limit = cmp.Or(q.Limit, 3); q.Seats == nil {
		q.Seats = func(string) bool { return true }
	}
	for {
		found, err := x.Find(v, open, q)
		if err != nil || len(found.Items) > q.Limit {
			tb.Fatal(len(found.Items), err)
		}
		for _, item := range found.Items {
			all = append(all, item.Status)
		}
		if q.After = found.Next; q.After == "" {
			return all
		}
	}
}

func (d *desk) want(q conversation.Query, show func(conversation.Status) string, want string) {
	d.t.Helper()
	var got []string
	for _, s := range list(d.t, &d.index, projections.NewView(d.rows), d.open, q) {
		got = append(got, show(s))
		if one, found, err := conversation.Get(projections.NewView(d.rows), d.open, s.ID); !found || err != nil || fmt.Sprint(one) != fmt.Sprint(s) {
			d.t.Errorf("listed as %v, and alone as %v, %v", s, one, err)
		}
	}
	if strings.Join(got, " ") != want {
		d.t.Errorf("%+v:\n got %s\nwant %s", q, strings.Join(got, " "), want)
	}
}

func name(s conversation.Status) string { return s.Key + s.Mail }

func in(key string, from ...string) events.TurnDetail {
	return events.TurnDetail{Conversation: key, From: from}
}

func TestStates(t *testing.T) {
	d := newDesk(t)
	fail := func(e *events.TurnCompleted) { e.Outcome = events.OutcomeFailed }
	next := func(id string) func(*events.TurnCompleted) { return func(e *events.TurnCompleted) { e.Next = id } }
	d.turn("shop", in("unsettled"))
	d.mail("unsettled", "m1", outcome.Working, 0)
	d.turn("shop", in("broke"), fail)
	d.turn("shop", in("recovered"), fail)
	d.mail("recovered", "old", outcome.Failed, 1)
	d.turn("shop", in("recovered"))
	d.turn("shop", in("asks"), next("answer"))
	d.turn("shop", in(""), next("m9"))
	d.turn("shop", in("answered"))
	d.turn("shop", in("cancelled"), next(job.FinishedID(job.Record{Key: events.RowKey("1")}.ID())))
	d.turn("shop", in("stopped"), func(e *events.TurnCompleted) { e.Outcome = events.OutcomeStopped })
	d.turn("shop", in("parked"))
	d.mail("parked", "a", outcome.Failed, 2)
	d.mail("retried", "b", outcome.Failed, 0)
	d.mail("retried", "c", outcome.Queued, 0)
	d.mail("again", "d", outcome.Failed, 3)
	d.mail("again", "e", outcome.Queued, 0)
	d.mail("runs", "f", outcome.Working, 0)
	d.mail("runs", "g", outcome.Queued, 0)
	d.mail("approval", "h", outcome.Queued, 0)
	for i, j := range [][2]string{{"approval", "waiting"}, {"sandbox", "running"}, {"stuck", "stuck"}, {"cancelled", "ended"}, {"decided", "ready"}} {
		d.open.AddJob(&job.Summary{Handle: "shop", Key: "1", State: events.JobState(j[1]), Thread: job.Thread{Conversation: j[0]}, Created: at(100 + uint64(i))})
	}
	d.want(conversation.Query{}, name, "decided stuck sandbox approval runs again retried parked stopped cancelled answered m8 asks recovered broke unsettled")
	for state, want := range map[outcome.State]string{
		outcome.Working: "sandbox runs asks", outcome.Waiting: "approval", outcome.Queued: "decided again", outcome.Stopped: "stopped",
		outcome.Failed: "stuck retried parked broke", outcome.Done: "cancelled answered m8 recovered unsettled",
	} {
		d.want(conversation.Query{State: state}, name, want)
	}
}

func TestSilenceIsSummedUpInWords(t *testing.T) {
	d := newDesk(t)
	d.turn("shop", in("copied"), func(e *events.TurnCompleted) { e.Reply = []byte(events.SilentReply) })
	d.turn("shop", in("asked"), func(e *events.TurnCompleted) { e.Reply = []byte(`"Hello."`) })
	d.want(conversation.Query{State: outcome.Done}, func(s conversation.Status) string { return s.Summary }, "Hello. Chose to send nothing")
}

func TestCustomerAndChannel(t *testing.T) {
	d := newDesk(t)
	const thread = "email:1f"
	d.turn("shop", events.TurnDetail{Conversation: thread, From: []string{"email:jose@example.org"}, Name: "José O’Brien-Straße"})
	d.turn("store", events.TurnDetail{Conversation: thread, From: []string{"shop"}, Type: events.A2ARequest})
	d.turn("shop", events.TurnDetail{Conversation: thread, From: []string{"store"}, Type: events.A2AMessage})
	d.turn("shop", events.TurnDetail{Conversation: thread, Type: "job_finished"})
	d.turn("shop", in(thread, "operator"))
	d.turn("shop", events.TurnDetail{Conversation: "web:shop:user:7", From: []string{"web:shop:user:7"}, Name: "李明"})
	party := func(s conversation.Status) string { return s.Handle + "/" + s.Channel + "/" + s.Customer }
	const jose, li = "shop/email/email:jose@example.org", "shop/web/web:shop:user:7"
	d.want(conversation.Query{}, party, li+" "+jose+" store/seat/shop")
	d.want(conversation.Query{Channel: "email"}, party, jose)
	for _, typed := range []string{"JOSÉ", "Jose\u0301", "o'brien", " strasse\u00a0jose ", `"O’Brien-Straße, José" <Jose@Example.org>`, "ｊｏｓｅ\u200b", "se@"} {
		d.want(conversation.Query{Search: typed}, party, jose)
	}
	for typed, want := range map[string]string{"李": li, "User 7": li, "jose 7": "", "operator": "", ".*": ""} {
		d.want(conversation.Query{Search: typed}, party, want)
	}
	d.mail(thread, "other", outcome.Queued, 0)
	d.want(conversation.Query{Search: "brien"}, func(s conversation.Status) string { return party(s) + " " + s.Summary }, jose+" other")
}

func TestErasedCustomerVanishes(t *testing.T) {
	d := newDesk(t)
	d.turn("shop", in("shared", "chat:bob"))
	d.turn("shop", in("shared", "chat:ada"))
	d.turn("shop", in("own", "chat:ada"))
	d.turn("shop", in("", "chat:ada"))
	party := func(s conversation.Status) string { return name(s) + "/" + s.Customer }
	d.want(conversation.Query{}, party, "m4/chat:ada own/chat:ada shared/chat:ada")

	d.turn("shop", in("late", "chat:ada"))
	found := events.ErasureFound{ID: "e", WorkUpTo: d.position}
	for _, id := range []string{"m2", "m3", "m4", "m5"} {
		found.Mail = append(found.Mail, events.MailToken("shop", id))
	}
	if err := projections.Apply(d.rows, events.Recorded{Stream: events.StreamFleet, Seq: 1, At: epoch, Event: found}); err != nil {
		t.Fatal(err)
	}
	d.want(conversation.Query{}, party, "shared/chat:bob")
	d.want(conversation.Query{Search: "ada"}, party, "")
	for _, id := range []conversation.ID{{Handle: "shop", Key: "own"}, {Handle: "shop", Mail: "m4"}} {
		if s, found, err := conversation.Get(projections.NewView(d.rows), d.open, id); found || err != nil {
			t.Errorf("%v is still %v, %v", id, s, err)
		}
	}
}

// An index that has lived through any turns, expiries and replacements of the stream lists what a plain search finds.
func TestIndexAgreesWithAScan(t *testing.T) {
	for seed := range uint64(12) {
		r, d := rand.New(rand.NewPCG(seed, 1)), newDesk(t)
		var kept [][2]string // seat and key of each turn, oldest first
		for range 25 {
			if r.IntN(6) == 0 {
				d.rows, d.position, kept = rowstest.Memory{}, 0, nil
			}
			for range r.IntN(8) {
				seat, key := fmt.Sprint("s", r.IntN(2)), fmt.Sprint("key", r.IntN(25))
				d.turn(seat, in(key, "chat:"+key), func(e *events.TurnCompleted) { e.WorkKey = fmt.Sprint(r.Uint64()) })
				kept = append(kept, [2]string{seat, key})
			}
			if r.IntN(8) == 0 {
				kept = kept[r.IntN(len(kept)+1):]
				if _, err := projections.Trim(d.rows, events.StreamWork, d.position-uint64(len(kept))+1, 1000); err != nil {
					t.Fatal(err)
				}
			}
			seat, search := fmt.Sprint("s", r.IntN(2)), []string{"", "key1", "y2", "key7"}[r.IntN(4)]
			var want []string
			for _, k := range slices.Backward(kept) {
				if k[0] == seat && strings.Contains(k[1], search) && !slices.Contains(want, k[1]) {
					want = append(want, k[1])
				}
			}
			d.want(conversation.Query{Seats: func(h string) bool { return h == seat }, Search: search, Limit: 1 + r.IntN(9)}, name, strings.Join(want, " "))
		}
	}
}

// crowd is a view of one turn at each position up to n, each with a customer of its own.
type crowd struct {
	conversation.View
	n     uint64
	reads int
}

func (c *crowd) Turns(_ projections.TurnFilter, before uint64, limit int) (page projections.Page[projections.Completion], _ error) {
	for p := min(cmp.Or(before, c.n+1)-1, c.n); p > 0 && !page.More; p-- {
		if page.More = len(page.Items) == limit; !page.More {
			key := fmt.Sprintf("chat:customer-%d.", p)
			page.Items = append(page.Items, projections.Completion{Handle: "shop", Position: p, Detail: new(in(key, key))})
			c.reads++
		}
	}
	return page, nil
}

func (*crowd) ErasedUpTo() (uint64, error) { return 0, nil }

func TestRequestsReadLittle(t *testing.T) {
	v, x := &crowd{n: 30_000}, new(conversation.Index)
	find := func(search string, items, maxReads int, more bool) {
		t.Helper()
		v.reads = 0
		found, err := x.Find(v, conversation.Open{}, conversation.Query{Seats: func(string) bool { return true }, Search: search, Limit: 30})
		if err != nil || len(found.Items) != items || v.reads > maxReads || (found.Next != "") != more {
			t.Errorf("%q: %d conversations after %d reads, and then %q, %v", search, len(found.Items), v.reads, found.Next, err)
		}
	}
	find("", 30, 300, true)
	find("customer-17.", 0, 21_000, true)
	if all := list(t, x, v, conversation.Open{}, conversation.Query{Search: "customer-17."}); len(all) != 1 {
		t.Errorf("the pages together have %v", all)
	}
	v.n += 10
	find("customer-17.", 1, 300, false)
	find("zq", 0, 2100, true) // too short for the signatures
	v.n += 25_000
	find("", 30, 300, true)
}

func TestSummaryEndsWithAWholeCharacter(t *testing.T) {
	d := newDesk(t)
	d.turn("shop", in("wide"), func(e *events.TurnCompleted) { e.Reply = []byte(`"a` + strings.Repeat(" ", 1276) + `ééé"`) })
	d.want(conversation.Query{}, func(s conversation.Status) string { return s.Summary }, "a é")
}
