package program

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"sync"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

// How much a multiplexed program may write for one turn ahead of the node. Its pipe cannot hold it back as it does
// other programs, because the lines of other turns are behind.
const (
	maxQueued      = 1024 // calls
	maxQueuedBytes = 4 << 20
)

// router hands each line of a multiplexed program or a service to the turn that it names. It never waits for a turn.
type router struct {
	sole string // the run of a line that names none; "" if each must

	mu       sync.Mutex
	routes   map[string]*route // by run, until its last line
	lines    int
	finished int // turns whose last line has come
	sealed   bool
	unnamed  bool // a line has named no run
}

// route has the lines that one turn has not taken yet. router.mu guards it.
type route struct {
	ready chan struct{} // one slot: there may be lines
	queue []routed
	bytes int
	fault *ProtocolError // the first that was queued

	about    *runner.About
	preview  *preview.Writer
	streamed bool // the program has written a preview
}

// routed is a line for a turn.
type routed struct {
	Line
	last  bool
	fault *ProtocolError // the line is wrong, and only last counts
	size  int
}

// open returns the route of a new turn, or nil once the router is sealed.
func (r *router) open(run string, previews *preview.Writer, reports *runner.About) *route {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.sealed {
		return nil
	}
	if r.routes == nil {
		r.routes = map[string]*route{}
	}
	to := &route{ready: make(chan struct{}, 1), preview: previews, about: reports}
	r.routes[run] = to
	return to
}

func (r *router) close(run string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.routes, run)
}

// next takes a turn's oldest line.
func (r *router) next(from *route) (l routed, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(from.queue) == 0 {
		return l, false
	}
	l, from.queue[0] = from.queue[0], routed{}
	from.queue, from.bytes = from.queue[1:], from.bytes-l.size
	return l, true
}

// awaits reports whether a turn is open and has not had its last line.
func (r *router) awaits(run string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.routes[run] != nil
}

// namedIn returns the open run whose name is in a text, or "" unless there is exactly one. Names are long and random.
func (r *router) namedIn(text string) (named string) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for run := range r.routes {
		if !strings.Contains(text, run) {
			continue
		}
		if named != "" {
			return ""
		}
		named = run
	}

	return named
}

// faultOf returns the first fault among a turn's lines, or nil.
func (r *router) faultOf(to *route) *ProtocolError {
	r.mu.Lock()
	defer r.mu.Unlock()
	return to.fault
}

func (r *router) hadUnnamed() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.unnamed
}

// stray is a line that no turn gets.
type stray struct {
	run, call string         // call is the id of a call that is to be refused
	fault     *ProtocolError // it names no run, so any turn may be waiting for it
}

// route queues a line for its turn. It returns nil unless there is no such turn.
func (r *router) route(text []byte) *stray {
	var named struct {
		Line
		Run string `json:"run"`
	}
	l := routed{size: len(text)}
	err := json.Unmarshal(text, &named) // a field of the wrong type leaves the others set
	if err != nil {
		err = fmt.Errorf("not a JSON object: %w", err)
	} else {
		l.Line, err = named.checked()
	}
	l.last = named.Type == LineDone || named.Type == LineFailed

	r.mu.Lock()
	defer r.mu.Unlock()
	r.lines++
	fault := func(what string) *ProtocolError {
		return &ProtocolError{Line: r.lines, What: what, Excerpt: excerptOf(text)}
	}

	r.unnamed = r.unnamed || named.Run == ""
	named.Run = cmp.Or(named.Run, r.sole)
	to := r.routes[named.Run]
	if to != nil {
		to.about.Take(l.About)
	}

	switch {
	case named.Run == "" && err != nil:
		return &stray{fault: fault(err.Error())}
	case named.Run == "":
		return &stray{fault: fault(`no "run": with multiplex, each line repeats that of its turn`)}
	case to == nil:
		return &stray{run: runner.Clip(named.Run, maxCallID), call: l.ID}
	case err != nil:
		l = routed{last: l.last, fault: fault(err.Error())}
	case l.isPreview(): // not queued, so it neither waits for a call nor counts as one
		to.streamed = true
		l.show(to.preview)
		return nil
	case !l.last && (len(to.queue) >= maxQueued || to.bytes+l.size > maxQueuedBytes):
		l = routed{fault: fault(fmt.Sprintf("the turn has over %d calls, or %d MiB of them, that wait for their results", maxQueued, maxQueuedBytes>>20))}
	}
	if l.last {
		delete(r.routes, named.Run)
		r.finished++
	} else if l.fault != nil && to.fault != nil {
		return nil
	}

	to.queue = append(to.queue, l)
	to.bytes += l.size
	to.fault = cmp.Or(to.fault, l.fault)
	poke(to.ready)
	return nil
}

// seal admits no more turns. It returns how many wait for their last line, and how many have had it.
func (r *router) seal() (open, finished int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.sealed = true
	return len(r.routes), r.finished
}
