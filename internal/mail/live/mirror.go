package live

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

const (
	// queuedAfter is how long mail may wait before its caller is told. Nearly all mail waits for a moment.
	queuedAfter = renewEvery / 2
	// finishFor bounds how long a completion waits for the last previews of its turn.
	finishFor = 500 * time.Millisecond
)

// mirrors is the callers' side of a Hub.
type mirrors struct {
	self   string
	holder func(handle string) string
	ask    peer.Method[question, []update]
	outbox *outbox

	mu  sync.Mutex
	all map[Key]*mirror
}

// mirror is this node's copy of the log of the newest attempt at some mail.
type mirror struct {
	run     runID
	log     []preview.Event
	over    bool
	waiting string
	opened  time.Time
	readers map[*Reader]bool
}

func (m *mirror) position() position { return position{m.run, len(m.log)} }

// apply takes an update, unless something before it is missing. Those of earlier attempts change nothing, so a former
// holder that goes on is not heard.
func (m *mirror) apply(u update) (gap bool) {
	switch order := u.From.Run.compare(m.run); {
	case order < 0:
		return false
	case order > 0:
		m.run, m.log, m.over, m.waiting = u.From.Run, nil, false, ""
	}
	known := len(m.log) - u.From.At
	if known < 0 {
		return true
	}
	m.log, m.over = append(m.log, u.Events[min(known, len(u.Events)):]...), m.over || u.Over
	return false
}

// wait notes why no attempt runs.
func (m *mirror) wait(why string) {
	if why != preview.ForQueue || time.Since(m.opened) >= queuedAfter {
		m.waiting = why
	}
}

func (m *mirror) notify() {
	for r := range m.readers {
		signal(r.changed)
	}
}

// receive takes what a holder pushes.
func (ms *mirrors) receive(_ context.Context, updates []update) (struct{}, error) {
	ms.take(updates, nil)
	return struct{}{}, nil
}

// take applies updates. asked is the position of each mirror when they were asked for; nil if they were pushed.
func (ms *mirrors) take(updates []update, asked map[Key]position) {
	var gaps []Key
	ms.mu.Lock()
	for _, u := range updates {
		m := ms.all[u.Key]
		if m == nil {
			continue
		}
		have, answered := asked[u.Key]
		fresh := answered && have == m.position() // else a push has overtaken the answer
		if m.apply(u) {
			gaps = append(gaps, u.Key)
		}
		if fresh {
			m.wait(u.Waiting)
		}
		m.notify()
	}
	ms.mu.Unlock()
	ms.request(gaps...)
}

// inquire asks a holder about these keys. If it does not answer, there are no previews.
func (ms *mirrors) inquire(ctx context.Context, node string, keys []Key) {
	q, asked := question{Node: ms.self}, map[Key]position{}
	ms.mu.Lock()
	for _, key := range keys {
		if m := ms.all[key]; m != nil {
			asked[key], q.Wants = m.position(), append(q.Wants, want{key, m.position()})
		}
	}
	ms.mu.Unlock()
	if len(asked) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if updates, err := ms.ask.Call(ctx, node, q); err == nil {
		ms.take(updates, asked)
	}
}

// request has the holders of these keys asked.
func (ms *mirrors) request(keys ...Key) {
	holders := map[string]string{}
	for _, key := range keys {
		node, known := holders[key.Handle]
		if !known {
			node = ms.holder(key.Handle)
			holders[key.Handle] = node
		}
		if node != "" {
			ms.outbox.add(node, key)
			continue
		}
		ms.mu.Lock()
		if m := ms.all[key]; m != nil {
			m.wait(preview.ForQueue)
			m.notify()
		}
		ms.mu.Unlock()
	}
}

func (ms *mirrors) renew() {
	ms.mu.Lock()
	keys := slices.Collect(maps.Keys(ms.all))
	ms.mu.Unlock()
	ms.request(keys...)
}

// Reader reads the previews of one mail, from the beginning of its newest attempt. One goroutine uses it.
type Reader struct {
	of      *mirrors
	key     Key
	mirror  *mirror
	changed chan struct{}

	read  position
	shown bool // it has returned text that no reset has discarded
}

// Open begins to watch some mail. shown says whether the caller has text of earlier work, which the first attempt at
// this mail discards. The caller must close the Reader.
func (ms *mirrors) Open(key Key, shown bool) *Reader {
	r := &Reader{of: ms, key: key, changed: make(chan struct{}, 1), shown: shown}
	ms.mu.Lock()
	if r.mirror = ms.all[key]; r.mirror == nil {
		r.mirror = &mirror{opened: time.Now(), readers: map[*Reader]bool{}}
		ms.all[key] = r.mirror
	}
	r.mirror.readers[r] = true
	ms.mu.Unlock()
	signal(r.changed)
	ms.request(key)
	return r
}

// Close ends the watch.
func (r *Reader) Close() {
	r.of.mu.Lock()
	defer r.of.mu.Unlock()
	if delete(r.mirror.readers, r); len(r.mirror.readers) == 0 {
		delete(r.of.all, r.key)
	}
}

// Changed receives when Next may have something new.
func (r *Reader) Changed() <-chan struct{} { return r.changed }

// Shown reports whether Next has returned text that no reset has discarded.
func (r *Reader) Shown() bool { return r.shown }

// Next returns the text, steps and resets since the last call, and what the mail waits for now, or "". Text that was
// discarded meanwhile is left out.
func (r *Reader) Next() (news []preview.Event, waiting string) {
	r.of.mu.Lock()
	run, log, waiting := r.mirror.run, r.mirror.log, r.mirror.waiting
	r.of.mu.Unlock()
	if run != r.read.Run {
		r.read.At, news = 0, []preview.Event{{Kind: preview.Reset}}
	}
	news = compact(append(news, log[r.read.At:]...), r.shown)
	r.read = position{run, len(log)}
	for _, e := range news {
		r.shown = e.Kind == preview.Text || e.Kind == preview.Step && r.shown
	}
	return news, waiting
}

// Finish fetches the last previews of a turn that node has completed, since the completion may have overtaken them.
func (r *Reader) Finish(ctx context.Context, node string, epoch uint64) {
	ctx, cancel := context.WithTimeout(ctx, finishFor)
	defer cancel()
	for before := (position{At: -1}); ; {
		r.of.mu.Lock()
		at := r.mirror.position()
		whole := r.mirror.over && at.Run.Epoch == epoch && (at.At == 0 || r.mirror.log[at.At-1].Kind != preview.Reset)
		r.of.mu.Unlock()
		if whole || at == before { // a log that ends with a reset may be that of a failed attempt
			return
		}
		before = at
		r.of.inquire(ctx, node, []Key{r.key})
	}
}
