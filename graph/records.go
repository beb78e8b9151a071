package graph

import (
	"cmp"
	"context"
	"errors"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// estateService serves the company's shared records.
type estateService interface {
	Do(context.Context, records.Request) (records.Result, error)
	PutFile(ctx context.Context, q records.Request, data []byte) (records.Result, error)
	GetFile(ctx context.Context, path string, version int) (records.Result, []byte, error)
	Overview(context.Context) (records.Overview, error)
	Anchor(context.Context) (events.EstateAnchored, error)
	SetEvicted(ctx context.Context, act records.Act, node string, evicted bool) (position uint64, err error)
	Reanchor(ctx context.Context, act records.Act, from string) (position uint64, does string, err error)
}

const maxOp = 256 // bytes of an idempotency key

var errNoEstate = model.Unavailablef("only a running node serves the estate")

func orZero[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}

// estateError words an error as the tools do. op is the key of a write.
func estateError(err error, op string) error {
	if r := errcode.Of(err); r != nil {
		return refused(string(r.Code), string(r.Code)+": "+r.Message, nil)
	}
	if errors.Is(err, events.ErrUnknown) {
		return &model.Error{Code: model.Unavailable, Message: err.Error() + "; repeat it with op " + op, More: map[string]any{"outcome": "unknown", "op": op}}
	}
	return err
}

// sign makes q a write of the caller. It returns the idempotency key, which it invents if op is "".
func sign(ctx context.Context, q *records.Request, op string) (string, error) {
	if len(op) > maxOp {
		return "", records.Invalid("op", "has %d bytes, and the limit is %d", len(op), maxOp)
	}
	op, claimant := cmp.Or(op, uuid.NewString()), ""
	if q.Method == records.Claim {
		claimant = *q.Owner
	}
	q.By = records.ByPerson(actorOf(ctx))
	q.Op = records.OpID(string(q.Method), q.By, claimant, op)
	return op, nil
}

// askEstate makes a request. op is the idempotency key of a write.
func (r *resolver) askEstate(ctx context.Context, q records.Request, op *string) (res records.Result, err error) {
	if r.deps.Estate == nil {
		return res, errNoEstate
	}
	key, err := sign(ctx, &q, orZero(op))
	if err == nil {
		res, err = r.deps.Estate.Do(ctx, q)
	}
	switch {
	case err != nil:
		return records.Result{}, estateError(err, key)
	case res.Task != nil:
		res.Task.Lag = res.Lag
	case res.Page != nil:
		res.Page.Lag = res.Lag
	case res.File != nil:
		res.File.Lag = res.Lag
	}
	return res, nil
}

// Task reads one task.
func (q queryResolver) Task(ctx context.Context, id string) (*records.Task, error) {
	res, err := q.askEstate(ctx, records.Request{Method: records.Get, Kind: events.EstateTask, ID: id}, nil)
	return res.Task, err
}

// Page reads one page.
func (q queryResolver) Page(ctx context.Context, path string, version *int) (*records.Page, error) {
	res, err := q.askEstate(ctx, records.Request{Method: records.Get, Kind: events.EstatePage, ID: path, Version: orZero(version)}, nil)
	return res.Page, err
}

// File describes one file.
func (q queryResolver) File(ctx context.Context, path string) (*records.File, error) {
	res, err := q.askEstate(ctx, records.Request{Method: records.Get, Kind: events.EstateFile, ID: path}, nil)
	return res.File, err
}

// Search searches the records.
func (q queryResolver) Search(ctx context.Context, query string, kind *string, limit *int) (*records.Result, error) {
	res, err := q.askEstate(ctx, records.Request{Method: records.Search, Query: query, Kind: orZero(kind), Limit: limit}, nil)
	return &res, err
}

// Tasks lists tasks, oldest first.
func (q queryResolver) Tasks(ctx context.Context, state, owner, label *string, ready *bool, first *int, after *string) (*model.TaskConnection, error) {
	res, err := q.askEstate(ctx, records.Request{
		Method: records.ListTasks, State: orZero(state), Owner: owner, Label: orZero(label), Ready: ready, Limit: first, After: orZero(after),
	}, nil)
	out := &model.TaskConnection{PageInfo: pageInfo(res.Cursors, res.Next != nil, after), TotalCount: whole(len(res.Tasks), res.Next != nil, after), Lag: res.Lag}
	for i, t := range res.Tasks {
		out.Edges = append(out.Edges, &model.TaskEdge{Cursor: res.Cursors[i], Node: t})
	}
	return out, err
}

// Paths lists pages and files by path.
func (q queryResolver) Paths(ctx context.Context, prefix, kind *string, first *int, after *string) (*model.PathConnection, error) {
	res, err := q.askEstate(ctx, records.Request{Method: records.ListPaths, Prefix: orZero(prefix), Kind: orZero(kind), Limit: first, After: orZero(after)}, nil)
	out := &model.PathConnection{PageInfo: pageInfo(res.Cursors, res.Next != nil, after), TotalCount: whole(len(res.Paths), res.Next != nil, after), Lag: res.Lag}
	for i, p := range res.Paths {
		out.Edges = append(out.Edges, &model.PathEdge{Cursor: res.Cursors[i], Node: p})
	}
	return out, err
}

// AddTask creates a task.
func (m mutationResolver) AddTask(ctx context.Context, title string, text, owner *string, priority *int, labels, needs []string, op *string) (*records.Task, error) {
	res, err := m.askEstate(ctx, records.Request{
		Method: records.Add, Kind: events.EstateTask, Title: &title, Text: (*records.LongText)(text), Owner: owner, Priority: priority, Labels: labels, Needs: needs,
	}, op)
	return res.Task, err
}

// UpdateTask changes a task.
func (m mutationResolver) UpdateTask(ctx context.Context, id string, state, owner *string, priority *int, labels []string, title, text, note *string, version *int, op *string) (*records.Task, error) {
	res, err := m.askEstate(ctx, records.Request{
		Method: records.Update, Kind: events.EstateTask, ID: id, State: orZero(state), Owner: owner, Priority: priority, Labels: labels,
		Title: title, Text: (*records.LongText)(text), Note: (*records.LongText)(note), Version: orZero(version),
	}, op)
	return res.Task, err
}

// ClaimTask claims a task for a seat.
func (m mutationResolver) ClaimTask(ctx context.Context, as string, id, label, op *string) (*records.Task, error) {
	if id != nil && *id == "" { // an unset variable must not claim just any task
		return nil, estateError(records.Invalid("id", "is empty; leave it out to claim the next ready task"), "")
	}
	res, err := m.askEstate(ctx, records.Request{Method: records.Claim, Kind: events.EstateTask, ID: orZero(id), Owner: &as, Label: orZero(label)}, op)
	return res.Task, err
}

// WritePage creates or replaces a page.
func (m mutationResolver) WritePage(ctx context.Context, path, text string, version *int, op *string) (*records.Page, error) {
	res, err := m.askEstate(ctx, records.Request{Method: records.Put, Kind: events.EstatePage, ID: path, Text: (*records.LongText)(&text), Version: orZero(version)}, op)
	return res.Page, err
}

// SyncPage writes a page that comes from a document.
func (m mutationResolver) SyncPage(ctx context.Context, path, text string, version *int, to, document, stamp string, op *string) (*records.Page, error) {
	res, err := m.askEstate(ctx, records.Request{
		Method: records.Put, Kind: events.EstatePage, ID: path, Text: (*records.LongText)(&text), Version: orZero(version),
		Synced: true, Origin: records.Origin{To: to, Document: document, Stamp: stamp},
	}, op)
	return res.Page, err
}

// DeleteSyncedPage deletes a page that SyncPage has written.
func (m mutationResolver) DeleteSyncedPage(ctx context.Context, path string, version int, op *string) (*bool, error) {
	_, err := m.askEstate(ctx, records.Request{
		Method: records.Delete, Kind: events.EstatePage, ID: path, Version: version, Synced: true, Reason: "its document no longer has it",
	}, op)
	if err != nil {
		return nil, err
	}
	return new(true), nil
}
