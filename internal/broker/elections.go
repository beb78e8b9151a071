package broker

import (
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
)

const (
	// electedSubject, and a stream's name, is where a new leader announces itself.
	electedSubject = "$JS.EVENT.ADVISORY.STREAM.LEADER_ELECTED."
	// electedWaiting is how many announcements wait. Of more, each costs only the usual time until a repeat.
	electedWaiting = 256
	// justSent is how long any wait lasts. A request that has only just left may have reached the new leader.
	justSent = 30 * time.Millisecond
)

// echoes are the pauses after which an announcement counts again: a leader announces itself before it listens.
var echoes = [...]time.Duration{50 * time.Millisecond, 150 * time.Millisecond}

// elections ends the waits for a stream as soon as it has a new leader. What was sent to the old one is never answered.
// It is safe for concurrent use. A nil one ends no wait.
type elections struct {
	mu      sync.Mutex
	waiting map[*time.Timer]wait
}

type wait struct {
	stream string // the broker's name
	since  time.Time
}

// hurry makes a running timer fire early if the stream gets a new leader. Its owner must not stop or reset it before done.
func (e *elections) hurry(stream string, timer *time.Timer) (done func()) {
	if e == nil {
		return func() {}
	}

	e.mu.Lock()
	defer e.mu.Unlock()
	if e.waiting == nil {
		e.waiting = map[*time.Timer]wait{}
	}
	e.waiting[timer] = wait{stream, time.Now()}

	return func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		delete(e.waiting, timer)
	}
}

// elected ends the waits for a stream, now and after each echo, unless the connection is closed by then.
func (e *elections) elected(stream string, closed <-chan struct{}) {
	e.end(stream)
	for _, pause := range echoes {
		select {
		case <-closed:
			return
		case <-time.After(pause):
			e.end(stream)
		}
	}
}

func (e *elections) end(stream string) {
	e.mu.Lock()
	defer e.mu.Unlock()

	for timer, w := range e.waiting {
		if w.stream == stream && timer.Stop() { // one that has fired must not fire again
			timer.Reset(justSent - time.Since(w.since))
		}
	}
}

// hearElections listens for new leaders of the fleet's streams until the connection is closed. If this user may not, requests are
// repeated only after their usual time.
func (j *JetStream) hearElections() {
	if !j.clustered {
		return
	}

	c := j.conn
	announced := make(chan *nats.Msg, electedWaiting)
	if _, err := c.nc.ChanSubscribe(electedSubject+"*", announced); err != nil {
		return // the connection is closed
	}

	c.running.Go(func() {
		var echoing sync.WaitGroup
		defer echoing.Wait()

		for {
			select {
			case <-c.closed:
				return
			case m := <-announced:
				stream := strings.TrimPrefix(m.Subject, electedSubject)
				echoing.Go(func() {
					c.elections.elected(stream, c.closed)
					if stream == j.subjects.StreamName(events.StreamMail) {
						c.wakes.missed() // only a leader announces mail, and the old one may not have got to it
					}
				})
			}
		}
	})
}

func (j *JetStream) elections() *elections { return &j.conn.elections }

func (*Memory) elections() *elections { return nil }
