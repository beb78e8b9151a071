package estate

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/company"
)

const (
	maxConflicts = 16
	maxWritten   = 4096 // tasks that wait for wakeOwners; maintenance finds the rest
)

func (r *replica) write(ctx context.Context, q records.Request, info broker.StreamInfo) (res records.Result, err error) {
	if q.Method != records.Claim && info.Last == 0 {
		return res, fmt.Errorf("%w: the leader of ESTATE is silent", events.ErrUnavailable)
	}
	if err := r.admit(ctx); err != nil {
		return res, err
	}
	if person, ok := strings.CutPrefix(q.By, records.ByPerson("")); ok {
		ctx = commands.Acting(ctx, person, q.Reason)
	}
	err = events.RetryOnConflict(maxConflicts, func() (err error) {
		if q.Method == records.Notify {
			return r.notify(ctx, q.ID)
		}
		res, err = r.tryWrite(ctx, q, info)
		return err
	})
	if errors.Is(err, events.ErrConflict) {
		return res, fmt.Errorf("%w: others changed %s first %d times", events.ErrBusy, q.Key(), maxConflicts)
	}
	return res, err
}

// admit requires this node's record at the leader. It is missing from a stream that was emptied.
func (r *replica) admit(ctx context.Context) error {
	own, err := r.admitted.get(ctx, func(ctx context.Context) (records.Record, error) {
		own, _, err := r.readRecord(ctx, nodeKey(r.node))
		return own, err
	})
	switch cp, _ := r.position(); {
	case err != nil:
		return err
	case own.Evicted:
		return outOfService(reasonEvicted)
	case !records.Exists(own) || own.Generation > cp.Generation:
		signal(r.recheck)
		return outOfService(reasonWrongStream)
	}
	return nil
}

// load returns a record as the leader has it, and the position for a compare-and-set on it.
func (r *replica) load(ctx context.Context, k records.Key) (records.Record, uint64, error) {
	known := r.entry(k)
	rec, last, err := r.readRecord(ctx, k)
	_, a := r.position()
	switch {
	case err != nil:
		return rec, 0, err
	case last < known.Position && !known.Deleted: // a leader may apply an event after its followers
	case last == 0 || a.Includes(rec, last):
		return rec, last, nil
	case rec.Generation > a.Generation:
		return rec, 0, outOfService(reasonWrongStream)
	case !r.await(ctx, last): // a late write of an earlier generation hides the record, which the copy has
		return rec, 0, fmt.Errorf("%w: the copy has not reached position %d", events.ErrBusy, last)
	}
	w, err := r.stored(k)
	return w.Record, max(last, w.Position), err
}

func (r *replica) tryWrite(ctx context.Context, q records.Request, info broker.StreamInfo) (res records.Result, err error) {
	_, a := r.position()
	rec, last, err := r.load(ctx, q.Key())
	if err != nil {
		return res, err
	}
	settings := r.Company().Estate
	if settings == nil {
		return res, errRebuilding // this copy is about to close
	}
	s := records.Situation{Now: time.Now().UTC(), Generation: a.Generation, Head: info.Last, History: int64(info.Bytes), MaxSize: settings.MaxSize}
	if q.Method == records.Put {
		s.Reader = r.Company().ReaderOf(q.ID)
	}
	r.view(func() { s.Totals = r.catalog.Totals })
	needs := rec.Task.Needs
	if !records.Exists(rec) {
		needs = q.Needs
	}
	if s.Blocking, s.Missing, err = r.checkNeeds(ctx, needs); err == nil && q.Owner != nil && *q.Owner != "" {
		s.NoSuchSeat, err = r.lacksSeat(ctx, *q.Owner)
	}
	if err != nil {
		return res, err
	}
	next, changed, err := records.Decide(rec, q, s)
	if err == nil && changed && !q.DryRun {
		last, err = r.Shell.RecordEstate(ctx, next, last)
	}
	if err != nil {
		return res, err
	}
	if next.Kind == events.EstateTask && (!records.Unclosed(next) || next.Task.State == records.Open && next.Task.Owner != "") {
		select {
		case r.written <- writtenTask{next.ID, last}:
		default:
		}
	}
	res = records.Show(next, len(s.Blocking) == 0)
	res.Generation, res.Position = a.Generation, last
	return res, nil
}

// checkNeeds returns the tasks that are not closed, and those that do not exist. Closing is final, so the copy's
// word for it is enough.
func (r *replica) checkNeeds(ctx context.Context, needs []string) (blocking, missing []string, err error) {
	for _, id := range needs {
		need := r.entry(taskKey(id)).Record
		if need.Version == 0 || records.Unclosed(need) {
			if need, _, err = r.load(ctx, taskKey(id)); err != nil {
				return nil, nil, err
			}
		}
		if records.Unclosed(need) {
			blocking = append(blocking, id)
		} else if !records.Exists(need) {
			missing = append(missing, id)
		}
	}
	return blocking, missing, nil
}

// writtenTask is a task that this node has assigned, closed or deleted.
type writtenTask struct {
	id       string
	position uint64
}

// wakeOwners sends the wake-ups that this node's writes made due. It looks once the copy has the write, so of an
// assignment and the closing of a need, the later one sees both. Maintenance makes up for any failure.
func (r *replica) wakeOwners(ctx context.Context) {
	for {
		var w writtenTask
		select {
		case <-ctx.Done():
			return
		case w = <-r.written:
		}
		waiting, cancel := context.WithTimeout(ctx, routeTimeout)
		r.await(waiting, w.position)
		cancel()
		for _, id := range r.dueAfter(w.id) {
			if _, err := r.route(ctx, notification(id)); err != nil && ctx.Err() == nil {
				r.Log.Warn("task_wake_failed", "task", id, "err", err)
				break
			}
		}
	}
}

func notification(id string) records.Request {
	return records.Request{Method: records.Notify, Kind: events.EstateTask, ID: id}
}

// dueAfter returns the tasks whose owners a change of one task may have to wake.
func (r *replica) dueAfter(id string) (due []string) {
	c := r.Company()
	r.view(func() {
		for e := range r.catalog.Assigned() {
			if (e.ID == id || slices.Contains(e.Task.Needs, id)) && r.mailIsDue(c, e) {
				due = append(due, e.ID)
			}
		}
	})
	return due
}

// mailIsDue is called with r.mu held.
func (r *replica) mailIsDue(c company.Company, e *records.Entry) bool {
	role, known := c.Role(e.Task.Owner)
	id, _ := records.DueMail(e.Record, r.catalog.Ready(&e.Task), time.Now().Add(-r.RemindAfter))
	return id != "" && known && role.Kind == company.Agent
}

// notify sends the mail that is due about a task, then marks the task. A crash between the two repeats the mail
// under its id, which the owner's ledger drops.
func (r *replica) notify(ctx context.Context, id string) error {
	_, a := r.position()
	task, last, err := r.load(ctx, taskKey(id))
	if err != nil {
		return err
	}
	blocking, _, err := r.checkNeeds(ctx, task.Task.Needs)
	mailID, told := records.DueMail(task, task.Task.State == records.Open && len(blocking) == 0, time.Now().Add(-r.RemindAfter))
	if role, known := r.Company().Role(task.Task.Owner); err != nil || mailID == "" || !known || role.Kind != company.Agent {
		return err
	}
	data, _ := json.Marshal(map[string]string{"task": id, "title": task.Task.Title}) // only strings
	mail := events.Mail{
		Handle: task.Task.Owner, Mailbox: events.Inbox, ID: mailID, Type: events.TaskAssigned, Time: time.Now().UTC(), Source: string(r.Shell.Self()), Data: data,
	}
	if task.Task.Baggage != nil {
		mail.Baggage = *task.Task.Baggage
		mail.Baggage.Requester = events.Requester{} // a peer's request may name one, and this node would sign it
	}
	if _, err = r.Shell.Send(ctx, mail); err == nil {
		told.Generation = a.Generation
		_, err = r.Shell.RecordEstate(ctx, told, last)
	}
	return err
}
