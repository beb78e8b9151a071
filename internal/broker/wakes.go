package broker

import (
	"fmt"
	"strconv"
	"sync"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
)

// wakesWaiting is how many wake-ups of a connection wait for their functions. More are lost.
const wakesWaiting = 4096

// wakes calls the functions of all subscriptions to wake-ups, one after the other. The client would keep a
// goroutine for each subscription: 20 MB of stacks on a node with 10,000 seats.
type wakes struct {
	messages chan *nats.Msg

	mu  sync.Mutex // held while a function runs
	fns map[*nats.Subscription]func(events.Wake)
}

func newWakes() *wakes {
	return &wakes{messages: make(chan *nats.Msg, wakesWaiting), fns: map[*nats.Subscription]func(events.Wake){}}
}

// run ends when the connection is closed.
func (w *wakes) run(closed <-chan struct{}) {
	for {
		select {
		case <-closed:
			return
		case m := <-w.messages:
			w.call(m)
		}
	}
}

func (w *wakes) call(m *nats.Msg) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if fn := w.fns[m.Sub]; fn != nil {
		fn(wakeOf(m))
	}
}

// wakeOf reads what MAIL's leader publishes once a message is stored.
func wakeOf(m *nats.Msg) events.Wake {
	w := events.Wake{Subject: m.Subject}
	if w.Odd = !readWhole(m); w.Odd {
		return w
	}
	w.Seq, _ = strconv.ParseUint(fromBroker(m, headerDirectSeq), 10, 64)
	w.Before, _ = strconv.ParseUint(fromBroker(m, headerDirectLast), 10, 64)
	if w.Seq == 0 || m.Size() > maxAnnounced || fromBroker(m, headerSize) != "" { // it came without its data, or a sender claims that
		return w
	}
	if msg, err := directMessage(events.StreamMail, m); err == nil {
		w.Message = &msg
	}
	return w
}

// Limits of what is taken from a wake-up.
const (
	// maxAnnounced bounds a message that its inbox keeps until it is read, in bytes.
	maxAnnounced = 16 << 10
	// maxHeaders bounds how much shorter than usual a sender can write a header, to make room for what readWhole
	// looks for: two bytes a line, and the broker's part has more than 130.
	maxHeaders = 32
)

// readWhole reports whether the header was read to its end. A sender can end it early, with an empty line, and the
// broker's part comes last.
func readWhole(m *nats.Msg) bool {
	lines := 0
	for _, values := range m.Header {
		lines += len(values)
	}
	header := m.Size() - len(m.Subject) - len(m.Reply) - len(m.Data)
	return lines <= maxHeaders && header <= (&nats.Msg{Header: m.Header}).Size() // some clients write no space behind the colon
}

// missed tells all functions that wake-ups may have been lost.
func (w *wakes) missed() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for sub, fn := range w.fns {
		fn(events.Wake{Subject: sub.Subject})
	}
}

// subscribe calls fn for each wake-up under subject. After stop, fn is not running and is not called again.
func (w *wakes) subscribe(nc *nats.Conn, subject string, fn func(events.Wake)) (stop func(), err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	sub, err := nc.ChanSubscribe(subject, w.messages)
	if err != nil {
		return nil, fmt.Errorf("subscribe to %s: %w", subject, askError(err))
	}
	w.fns[sub] = fn
	return func() {
		// An error means that the connection is closed: the subscription is too.
		_ = sub.Unsubscribe()
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.fns, sub)
	}, nil
}
