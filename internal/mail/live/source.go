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

// An attempt that is over is kept for callers whose question was slower than the turn.
const (
	keepEnded = 10 * time.Second
	maxEnded  = 128
)

// source is the holder's side of a Hub.
type source struct {
	capped  func(handle string) bool
	secrets func() []string
	push    peer.Method[[]update, struct{}]
	outbox  *outbox

	mu       sync.Mutex
	begun    uint64
	runs     map[Key]*attempt // the newest
	ended    []*attempt       // oldest first
	watchers map[Key]map[string]*watcher
}

// watcher is a node that has asked about some mail.
type watcher struct {
	sent  position
	until time.Time
}

// Begin starts the previews of an attempt at the mail with these ids. The caller must call end, with the attempt's error.
func (s *source) Begin(handle string, epoch uint64, ids []string) (_ *preview.Writer, end func(error)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.begun++
	a := &attempt{id: runID{epoch, s.begun}}
	for _, id := range ids {
		key := Key{handle, id}
		a.keys, s.runs[key] = append(a.keys, key), a
	}
	s.announce(a)
	w := preview.NewWriter(func(e preview.Event) { s.change(a, func() { a.add(e) }) })
	w.OnSecrets = func(values ...string) { s.change(a, func() { a.secrets = append(a.secrets, values...) }) }
	w.IsWatched = func() (watched bool) {
		s.mu.Lock()
		defer s.mu.Unlock()
		return s.hasWatchers(a)
	}
	return w, func(err error) { s.change(a, func() { s.end(a, err != nil) }) }
}

// change calls fn unless the attempt is over: a kept program may go on writing.
func (s *source) change(a *attempt, fn func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if a.ended.IsZero() {
		fn()
		s.announce(a)
	}
}

// announce has the attempt's news pushed to its watchers. The caller holds mu.
func (s *source) announce(a *attempt) {
	for _, key := range a.keys {
		for node := range s.watchers[key] {
			s.outbox.add(node, key)
		}
	}
}

// end marks an attempt as over. The caller holds mu.
func (s *source) end(a *attempt, failed bool) {
	if failed {
		a.add(preview.Event{Kind: preview.Reset})
	}
	a.ended, a.failed = time.Now(), failed
	if a.size == 0 && !s.hasWatchers(a) {
		s.forget(a)
	} else if s.ended = append(s.ended, a); len(s.ended) > maxEnded {
		s.forgetOldest()
	}
}

func (s *source) hasWatchers(a *attempt) bool {
	return slices.ContainsFunc(a.keys, func(key Key) bool { return len(s.watchers[key]) > 0 })
}

func (s *source) forgetOldest() {
	s.forget(s.ended[0])
	s.ended = slices.Delete(s.ended, 0, 1)
}

func (s *source) forget(a *attempt) {
	for _, key := range a.keys {
		if s.runs[key] == a {
			delete(s.runs, key)
		}
	}
}

// expire forgets old attempts, and nodes that have stopped asking.
func (s *source) expire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	for len(s.ended) > 0 && now.Sub(s.ended[0].ended) > keepEnded {
		s.forgetOldest()
	}
	maps.DeleteFunc(s.watchers, func(_ Key, nodes map[string]*watcher) bool {
		maps.DeleteFunc(nodes, func(_ string, w *watcher) bool { return now.After(w.until) })
		return len(nodes) == 0
	})
}

// answer gives a node what it lacks, and has what follows pushed to it.
func (s *source) answer(_ context.Context, q question) ([]update, error) {
	updates := make([]update, len(q.Wants))
	room := maxMessage
	s.mu.Lock()
	for i, w := range q.Wants {
		if s.watchers[w.Key] == nil {
			s.watchers[w.Key] = map[string]*watcher{}
		}
		to := &watcher{sent: w.Have, until: time.Now().Add(watchFor)}
		s.watchers[w.Key][q.Node] = to
		updates[i] = s.next(w.Key, q.Node, to, &room)
		if a := s.runs[w.Key]; a == nil || a.failed {
			updates[i].Waiting = preview.ForQueue
		}
	}
	s.mu.Unlock()
	for i, u := range updates {
		if u.Waiting != "" && s.capped(u.Key.Handle) {
			updates[i].Waiting = preview.ForCap
		}
	}
	return updates, nil
}

// next returns a watcher's next update, and counts it as sent. The caller holds mu.
func (s *source) next(key Key, node string, to *watcher, room *int) update {
	a := s.runs[key]
	if a == nil {
		return update{Key: key}
	}
	if len(a.raw) > 0 && !a.watched { // by now the node has read what the agent was given
		a.watched, a.secrets = true, append(a.secrets, s.secrets()...)
	}
	u := a.since(key, to.sent, room)
	if to.sent = (position{u.From.Run, u.From.At + len(u.Events)}); u.More {
		s.outbox.add(node, key)
	}
	return u
}

// deliver pushes to a node what is new about these keys.
func (s *source) deliver(ctx context.Context, node string, keys []Key) {
	var updates []update
	room := maxMessage
	s.mu.Lock()
	for _, key := range keys {
		if to := s.watchers[key][node]; to != nil {
			updates = append(updates, s.next(key, node, to, &room))
		}
	}
	s.mu.Unlock()
	if len(updates) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	if _, err := s.push.Call(ctx, node, updates); err != nil { // if the node is still there, it asks again
		s.mu.Lock()
		defer s.mu.Unlock()
		for _, key := range keys {
			delete(s.watchers[key], node)
		}
	}
}
