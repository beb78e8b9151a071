package conversation_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/history/erase/erased"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/steps"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/projections/rowstest"
)

const (
	owner = events.Incarnation("n1:00000001")
	day   = 24 * time.Hour
	keep  = 30 * day
)

var (
	epoch    = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	fleetKey = []byte("the fleet's key")
)

func at(count uint64) time.Time { return epoch.Add(time.Duration(count) * time.Second) }

// desk is a broker, with a node's view and index.
type desk struct {
	t     testing.TB
	store broker.Store
	rows  rowstest.Memory // nil in a benchmark, which has a view of its own
	count uint64          // of turns and mail
	dir   string
	index *conversation.Index
	open  conversation.Open
}

func newDesk(t testing.TB) *desk {
	d := &desk{t: t, dir: t.TempDir()}
	d.newBroker()
	return d
}

// newBroker replaces the streams and the view, and leaves the index its files.
func (d *desk) newBroker() {
	store, err := broker.NewMemory(broker.Config{Prefix: "acme", LeaseTTL: time.Minute})
	d.must(err)
	leveltest.Raise(d.t, store)
	d.store, d.rows = store, rowstest.Memory{}
	d.restart()
}

func (d *desk) restart() {
	d.index = conversation.NewIndex(conversation.Options{
		Store: d.store, Dir: d.dir, Log: slog.Default(), Records: func() (time.Duration, bool) { return keep, true },
		Erasures: &erased.Turns{Store: d.store, Key: func(context.Context) ([]byte, error) { return fleetKey, nil }},
	})
}

func (d *desk) must(err error) {
	d.t.Helper()
	if err != nil {
		d.t.Fatal(err)
	}
}

func (d *desk) views(_ context.Context, fn func(conversation.View) error) error {
	return fn(projections.NewView(d.rows))
}

func (d *desk) records() steps.Reader {
	return steps.Reader{Stream: d.store.Stream(events.StreamTurns), Subjects: d.store.Subjects(), Keep: func() time.Duration { return keep }}
}

func (d *desk) shell() *commands.Shell {
	return commands.New(broker.NewLog(d.store), d.store.Subjects(), owner)
}

// add stores an event, and gives it to the view.
func (d *desk) add(st events.Stream, e events.Event) {
	d.t.Helper()
	w, err := d.shell().TurnWrite(e)
	d.must(err)
	position, err := d.store.Stream(st).Append(d.t.Context(), w)
	d.must(err)
	if st != events.StreamTurns && d.rows != nil {
		d.must(projections.Apply(d.rows, events.Recorded{Stream: st, Seq: position, At: at(d.count), Event: e}))
	}
	if st == events.StreamWork && d.index != nil && d.rows != nil && d.count%7 != 0 { // the index must read the others from the stream
		d.decoded(position, e)
	}
}

// decoded tells the index that the view has read e at a position of WORK.
func (d *desk) decoded(position uint64, e events.Event) {
	d.t.Helper()
	stored, err := d.store.Stream(events.StreamWork).Get(d.t.Context(), position)
	d.must(err)
	d.index.Decoded(events.Recorded{Stream: events.StreamWork, Seq: position, At: stored.At, Event: e})
}

// turn completes a turn that has no record, and returns the id of its mail.
func (d *desk) turn(handle string, detail events.TurnDetail, edit ...func(*events.TurnCompleted)) (id string) {
	d.t.Helper()
	d.count++
	id, detail.Type = fmt.Sprint("m", d.count), cmp.Or(detail.Type, events.ExternalNotification)
	e := events.TurnCompleted{
		Handle: handle, EventID: id, EventIDs: []string{id}, WorkKey: events.DigestAll(id), Epoch: 1, Owner: owner,
		Outcome: events.OutcomeDone, Reply: json.RawMessage(`{"text":"re ` + id + `"}`), Detail: &detail,
	}
	for _, fn := range edit {
		fn(&e)
	}
	d.add(events.StreamWork, e)
	return id
}

func quoted(v any) json.RawMessage {
	data, _ := json.Marshal(v)
	return data
}

// record stores a turn as a model's is stored: the mail in one message, and the end in another.
func (d *desk) record(handle, id string, detail events.TurnDetail, data any, reply, ending string) {
	d.t.Helper()
	work, sender := events.DigestAll(id), cmp.Or(detail.From...)
	e := events.TurnRecorded{Handle: handle, Thread: events.TurnToken(detail.Conversation), Work: events.TurnToken(work), TurnAttempt: events.TurnAttempt{
		Run: id + ending, Attempt: 1, Epoch: 1, Owner: owner, WorkKey: work, EventIDs: []string{id}, Conversation: detail.Conversation, Sender: sender, Chains: detail.Chains,
	}}
	mail := quoted(map[string]any{"id": id, "type": cmp.Or(detail.Type, events.ExternalNotification), "sender": sender, "sender_name": detail.Name, "data": data})
	e.Part, e.Steps = events.PartSteps, []events.TurnStep{{Number: 1, Kind: events.StepMail, Input: mail}, {Number: 2, Kind: events.StepInstructions, Text: "be polite"}}
	d.add(events.StreamTurns, e)
	e.Part, e.Steps = events.PartEnded, []events.TurnStep{{Number: 3, Kind: events.StepEnded, At: time.Now(), Outcome: ending, Output: quoted(reply)}}
	d.add(events.StreamTurns, e)
}

// talk completes and records a turn, and returns the id of its mail.
func (d *desk) talk(handle string, detail events.TurnDetail, data any, reply string) (id string) {
	d.t.Helper()
	id = d.turn(handle, detail, func(e *events.TurnCompleted) { e.Reply = quoted(reply) })
	d.record(handle, id, detail, data, reply, "completed")
	return id
}

// pass lets time pass in a bubble, and trims the view as a node does.
func (d *desk) pass(span time.Duration) {
	d.t.Helper()
	<-time.After(span)
	info, err := d.store.Stream(events.StreamWork).Info(d.t.Context())
	d.must(err)
	_, err = projections.Trim(d.rows, events.StreamWork, info.First, 1000)
	d.must(err)
}

func (d *desk) mail(key, id string, state outcome.State, parked uint64) {
	d.count++
	d.open.AddMail(conversation.Message{State: state, At: at(d.count), Parked: parked, Mail: events.Mail{
		Handle: "shop", ID: id, Type: events.TaskAssigned, Conversation: key, Sender: "chat:" + key, Data: quoted(id),
	}})
}

// list follows the cursors to the end.
func (d *desk) list(q conversation.Query) (all []conversation.Status) {
	d.t.Helper()
	q.Limit = cmp.Or(q.Limit, 3)
	if q.Seats == nil {
		q.Seats = func(string) bool { return true }
	}
	for {
		found, err := d.index.Find(d.t.Context(), d.views, d.open, q)
		if err != nil || len(found.Items) > q.Limit || !found.Next.Valid() {
			d.t.Fatal(len(found.Items), found.Next, err)
		}
		for _, item := range found.Items {
			all = append(all, item.Status)
		}
		if found.Next == "" {
			return all
		}
		q.After = found.Next
	}
}

func (d *desk) want(q conversation.Query, show func(conversation.Status) string, want string) {
	d.t.Helper()
	var got []string
	for _, s := range d.list(q) {
		got = append(got, show(s))
		if one, found, err := d.index.Get(d.t.Context(), d.views, d.open, s.ID); !found || err != nil || fmt.Sprint(one) != fmt.Sprint(s) {
			d.t.Errorf("listed as %v, and alone as %v, %v", s, one, err)
		}
	}
	if strings.Join(got, " ") != want {
		d.t.Errorf("%+v:\n got %s\nwant %s", q, strings.Join(got, " "), want)
	}
}

func (d *desk) finds(search, want string) {
	d.t.Helper()
	d.want(conversation.Query{Search: search}, name, want)
}

func (d *desk) files(pattern string) []string {
	paths, err := filepath.Glob(filepath.Join(d.dir, pattern))
	d.must(err)
	return paths
}

// disk returns all that the index has on disk.
func (d *desk) disk() string {
	var all []byte
	for _, path := range d.files("*") {
		data, err := os.ReadFile(path)
		d.must(err)
		all = append(all, data...)
	}
	return string(all)
}
