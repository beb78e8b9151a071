package admin

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/turn"
)

const (
	// loadTimeout is how long people wait for a holder to tell its load.
	loadTimeout = 3 * time.Second
	// countTimeout is how much of that the holder spends on reading inboxes.
	countTimeout = time.Second
	// maxCounted is how many mails it reads for one answer, and minCounted how many of them an inbox may use at least.
	maxCounted, minCounted = 500, 5
	// maxChannelError bounds a text from an outside server, in bytes.
	maxChannelError = 400

	// concurrencyKey is the key of the company file behind turn.LimitConcurrency.
	concurrencyKey = "roles[].concurrency"
)

type askLoad struct {
	Handles []string `json:"handles,omitempty"` // none: the sum of all seats
}

type toldLoad struct {
	Seats map[string]*model.Load `json:"seats,omitempty"`
	Sum   *model.Load            `json:"sum,omitempty"`
}

func (o *Operator) loadMethod() peer.Method[askLoad, toldLoad] {
	return peer.Method[askLoad, toldLoad]{Name: "seat-load", Bus: o.Bus, Self: o.Self, Handle: o.tellLoad}
}

// SeatLoads asks a node for the loads of these seats. It leaves out those that the node does not run.
func (o *Operator) SeatLoads(ctx context.Context, node string, handles []string) (map[string]*model.Load, error) {
	ctx, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()
	told, err := o.loadMethod().Call(ctx, node, askLoad{handles})
	return told.Seats, err
}

// NodeLoad asks a node for the load of all its seats.
func (o *Operator) NodeLoad(ctx context.Context, node string) (*model.Load, error) {
	ctx, cancel := context.WithTimeout(ctx, loadTimeout)
	defer cancel()
	told, err := o.loadMethod().Call(ctx, node, askLoad{})
	return told.Sum, err
}

func (o *Operator) tellLoad(ctx context.Context, a askLoad) (toldLoad, error) {
	if len(a.Handles) > 0 {
		return toldLoad{Seats: o.loads(ctx, a.Handles)}, nil
	}
	held := o.Host.Held()
	loads := slices.Collect(maps.Values(o.loads(ctx, held)))
	if len(loads) < len(held) { // a seat is starting or stopping, and its mail was not counted
		loads = append(loads, &model.Load{})
	}
	return toldLoad{Sum: model.SumLoads(loads...)}, nil
}

// loads returns the loads of those seats that are up here.
func (o *Operator) loads(ctx context.Context, handles []string) map[string]*model.Load {
	loads := make(map[string]*model.Load, len(handles))
	uncounted := map[string]turn.Load{}
	for _, handle := range handles {
		if l, up := o.Pauses.Inboxes.Load(handle); up {
			if loads[handle] = loadOf(handle, l, time.Now()); !l.Counted {
				uncounted[handle] = l
			}
			if o.RepositoryNote != nil {
				loads[handle].RepositoryNote = o.RepositoryNote(handle)
			}
		}
	}
	if len(uncounted) > 0 {
		o.countSerial(ctx, uncounted, loads)
	}
	if o.ChannelErrors != nil {
		for handle, why := range o.ChannelErrors() {
			if l := loads[handle]; l != nil {
				l.ChannelError = new(events.Shorten(why, maxChannelError))
			}
		}
	}
	return loads
}

// countSerial reads the inboxes of seats that run one turn at a time, and so do not know what waits. What it has no
// time for stays unknown.
func (o *Operator) countSerial(ctx context.Context, seats map[string]turn.Load, loads map[string]*model.Load) {
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	handles := slices.Sorted(maps.Keys(seats))
	if len(handles) > 1 { // most have no mail, which one request tells
		stored, err := o.Stored(ctx, events.Inbox)
		if err != nil {
			return
		}
		handles = slices.DeleteFunc(handles, func(handle string) bool {
			if stored[handle] == 0 {
				loads[handle].WaitingConversations = new(0)
			}
			return stored[handle] == 0
		})
	}
	left := maxCounted
	for i, handle := range handles {
		mail, cursor, more, _, err := o.Inboxes.Waiting(ctx, handle, 0, max(left/(len(handles)-i), minCounted))
		if err == nil && !cursor.Lost {
			loads[handle] = serialLoad(handle, seats[handle], mail, cursor.CursorSnapshot, more, time.Now())
		}
		if left -= len(mail) + 1; left <= 0 || ctx.Err() != nil {
			return
		}
	}
}

// loadOf is a seat's load as the API shows it.
func loadOf(handle string, l turn.Load, now time.Time) *model.Load {
	out := &model.Load{RunningTurns: l.Running, Concurrency: &l.Concurrency, HeldConversations: l.Held}
	if !l.Counted {
		return out
	}
	if out.WaitingConversations = &l.Waiting; l.Waiting == 0 {
		return out
	}
	if !l.Since.IsZero() {
		out.OldestWait, out.OldestWaitSeat = new(max(now.Sub(l.Since), 0)), &handle
	}
	switch l.Limit {
	case "":
	case turn.LimitConcurrency:
		out.WaitsFor = new(concurrencyKey)
	default:
		out.WaitsFor = &l.Limit
	}
	return out
}
