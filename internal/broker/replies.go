package broker

import (
	"strconv"
	"strings"
	"sync"

	"github.com/nats-io/nats.go"
)

// replies hands the answers to direct gets and to separate writes to those who wait for them. All share one subscription,
// because the server goes through its whole cache of subjects whenever one with a wildcard begins or ends.
type replies struct {
	mu      sync.Mutex
	prefix  string // of their subjects; "" before the subscription
	last    uint64
	waiting map[string]chan *nats.Msg // by the token after the prefix
}

// replyChannels keeps empty channels for the next question, since one with room for the longest answer is large.
var replyChannels = sync.Pool{New: func() any { return make(chan *nats.Msg, unreadAnswers) }}

// expect returns a listener for the subjects that have one more token than inbox.
func (c *Conn) expect() (_ *listener, inbox string, _ error) {
	r := &c.replies
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.prefix == "" {
		prefix := c.nc.NewInbox() + "."
		if _, err := c.nc.Subscribe(prefix+"*.*", r.deliver); err != nil { // it ends with the connection
			return nil, "", askError(err)
		}
		r.prefix, r.waiting = prefix, map[string]chan *nats.Msg{}
	}
	r.last++
	token, messages := strconv.FormatUint(r.last, 36), replyChannels.Get().(chan *nats.Msg)
	r.waiting[token] = messages
	return &listener{messages: messages, closed: c.closed, stop: func() { r.forget(token) }}, r.prefix + token, nil
}

// deliver drops a message if its reader has left or its channel is full. Readers already handle lost messages.
func (r *replies) deliver(m *nats.Msg) {
	r.mu.Lock()
	defer r.mu.Unlock()
	token, _, _ := strings.Cut(strings.TrimPrefix(m.Subject, r.prefix), ".")
	select {
	case r.waiting[token] <- m:
	default:
	}
}

func (r *replies) forget(token string) {
	r.mu.Lock()
	messages := r.waiting[token]
	delete(r.waiting, token)
	r.mu.Unlock()
	for len(messages) > 0 {
		<-messages
	}
	replyChannels.Put(messages)
}
