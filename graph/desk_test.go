package graph_test

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/erase/erased"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/conversation"
	"github.com/seat-tenure/tenure/internal/mail/inbox"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// desk is the company of withPeople, with all the places in which the messages of a conversation can be.
type desk struct {
	t       *testing.T
	w       *world
	fleet   *seattest.Fleet // whose WORK the index follows
	deps    graph.Deps
	inbox   mailroom
	jobs    *deskJobs
	records *deskRecords
	posts   deskPosts
}

// atDesk runs a test in which the caller ann has that role.
func atDesk(t *testing.T, name, role string, test func(*desk)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			d := &desk{t: t, inbox: mailroom{parked: map[uint64]events.Recorded{}}, jobs: &deskJobs{}, records: &deskRecords{}, posts: deskPosts{}}
			d.w, d.deps = withPeople(t, role)
			d.deps.Views, d.deps.Inboxes, d.deps.Jobs, d.deps.Records, d.deps.Posts = nestedViews{d.w}, &d.inbox, d.jobs, d.records, d.posts
			d.deps.Level = func(context.Context) (int, error) { return level.Max, nil }
			d.fleet = seattest.New(t, time.Minute)
			store := d.fleet.Conn
			d.deps.Conversations = conversation.NewIndex(conversation.Options{
				Store: store, Erasures: &erased.Turns{Store: store}, Log: d.deps.Log, Records: func() (time.Duration, bool) { return 0, false },
			})
			test(d)
		})
	})
}

// want checks that the answer to a query matches a pattern, and returns the pattern's last group.
func (d *desk) want(query, pattern string) string {
	d.t.Helper()
	got := post(graph.New(d.deps), request(query, nil)).Raw
	found := regexp.MustCompile(pattern).FindStringSubmatch(got)
	if found == nil {
		d.t.Fatalf("%.200s\ngot  %.900s\nwant %s", query, got, pattern)
	}
	return found[len(found)-1]
}

func ofC(fields string) string {
	return `{ conversation(handle: "ada", conversation: "c") { ` + fields + ` } }`
}

// mailIn returns mail to ada whose text is its id.
func mailIn(key, id string) events.Mail {
	return events.Mail{Handle: "ada", ID: id, Type: events.TaskAssigned, Sender: "site:kim", Conversation: key, Data: fmt.Appendf(nil, "%q", id)}
}

// wait adds mail to ada's inbox.
func (d *desk) wait(m events.Mail) {
	d.inbox.waiting = append(d.inbox.waiting, inbox.Waiting{Mail: m, Message: events.Message{Seq: uint64(len(d.inbox.waiting) + 1), At: start}})
}

// take gives a conversation to a person, and keeps that mail for her.
func (d *desk) take(handle, key, person string, mail ...string) *job.Record {
	n := len(d.jobs.all)
	j := job.NewTaking(handle, events.RowKey(fmt.Sprint(n)), key, job.Customer{}, person, person, start.Add(time.Duration(n)*time.Second))
	for i, id := range mail {
		j, _, _ = job.Keep(j, events.JobMessage{ID: id, Seq: uint64(i + 1), At: j.Created})
	}
	d.jobs.all = append(d.jobs.all, &j)
	return &j
}

// complete adds a turn of ada's that has replied, and its record.
func (d *desk) complete(m events.Mail, reply string, changes ...func(*events.TurnCompleted)) {
	c := events.TurnCompleted{
		Handle: "ada", EventID: m.ID, EventIDs: []string{m.ID}, WorkKey: m.ID, Epoch: 2, Owner: nodeA, Outcome: events.OutcomeDone, Attempts: 1,
		Reply: fmt.Appendf(nil, "%q", reply), Detail: &events.TurnDetail{Conversation: m.Conversation, Type: m.Type},
	}
	if err := d.fleet.Op.Complete(d.t.Context(), commands.Tenure{Lease: events.SeatLease("ada"), Epoch: c.Epoch, Owner: c.Owner}, c); err != nil {
		d.t.Fatal(err)
	}
	for _, change := range changes {
		change(&c)
	}
	d.w.add(d.t, events.StreamWork, c)
	d.record(m)
}

// record adds only the record of a turn that ended long ago.
func (d *desk) record(m events.Mail) {
	position := uint64(len(d.records.all) + 1)
	d.records.all = append(d.records.all, steps.Attempt{
		Handle: "ada", Position: position, TurnAttempt: events.TurnAttempt{Run: m.ID, WorkKey: m.ID, EventIDs: []string{m.ID}, Conversation: m.Conversation},
		Steps: []events.TurnStep{
			{Kind: events.StepMail, Input: fmt.Appendf(nil, `{"id":%q,"type":%q,"data":%s}`, m.ID, m.Type, m.Data)},
			{Kind: events.StepEnded, Outcome: "completed", At: time.Unix(int64(position), 0)},
		},
	})
}

func numbered(prefix string, n int) (ids []string) {
	for i := range n {
		ids = append(ids, fmt.Sprint(prefix, i))
	}
	return ids
}

// overHalf is a text of which two are more than one request reads.
var overHalf = []byte(`"` + strings.Repeat("x", 8<<20) + `"`)

// deskJobs has the jobs of all seats. Kept mail named "erased" is gone, and that named "large…" has the text overHalf.
type deskJobs struct {
	soleJob
	all      []*job.Record
	gone     string // the id of a job that is still listed, but was erased
	returned bool   // each taking has, since it was listed
	scanErr  error
}

func (d *deskJobs) Summaries(context.Context) (all []*job.Summary, _ error) {
	for _, j := range d.all {
		all = append(all, job.Summarize(*j, ""))
	}
	slices.SortFunc(all, job.Older)
	return all, d.scanErr
}

func (d *deskJobs) Get(_ context.Context, _, id string) (job.Record, error) {
	if d.getErr != nil {
		return job.Record{}, d.getErr
	}
	if id == d.gone {
		return job.Record{}, errcode.New(errcode.UnknownJob, "no such job")
	}
	j := *d.all[slices.IndexFunc(d.all, func(j *job.Record) bool { return j.ID() == id })]
	if d.returned {
		j = job.Return(j, "", start)
	}
	return j, nil
}

func (d *deskJobs) Said(_ context.Context, j job.Record, m events.JobMessage) (events.Mail, error) {
	mail := mailIn(j.Conversation, m.ID)
	if m.ID == "erased" {
		return events.Mail{}, events.ErrNotFound
	}
	if strings.HasPrefix(m.ID, "large") {
		mail.Data = overHalf
	}
	return mail, nil
}

// deskRecords is the record of turns, oldest first. It lists one attempt on each page.
type deskRecords struct {
	steps.Reader // without a stream, for the methods that no test calls

	all   []steps.Attempt
	err   error
	lists atomic.Int32
}

func (r *deskRecords) List(_ context.Context, q steps.Query) (_ []steps.Attempt, next uint64, _ error) {
	r.lists.Add(1)
	for _, a := range slices.Backward(r.all) {
		if a.Conversation == q.Conversation && (q.Before == 0 || a.Position < q.Before) {
			if a.Position > 1 {
				next = a.Position
			}
			return []steps.Attempt{a}, next, r.err
		}
	}
	return nil, 0, r.err
}

func (r *deskRecords) Mail(_ context.Context, _, id string) ([]steps.Attempt, error) {
	return slices.DeleteFunc(slices.Clone(r.all), func(a steps.Attempt) bool { return a.WorkKey != id }), r.err
}

func (r *deskRecords) Work(ctx context.Context, handle, _, workKey string) ([]steps.Attempt, error) {
	return r.Mail(ctx, handle, workKey)
}

// deskPosts has the last step of each post, by its id and its kind.
type deskPosts map[string]events.Event

func (p deskPosts) LastReplyStep(_ context.Context, of events.ReplyBody) (events.Event, error) {
	return p[of.EventID+" "+of.Kind], nil
}
