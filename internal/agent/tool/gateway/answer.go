package gateway

import (
	"net/http"
	"strconv"
	"sync"
	"time"
)

// earlyAfter is how long a client reads nothing before it hears that its call is under way. Some give a call up
// after a minute without a byte.
const earlyAfter = 5 * time.Second

// underWay is a comment, which clients pass over.
const underWay = ": the call is under way\n\n"

// late answers a call. While that takes long it begins the answer, as a stream of events, and adds comments.
type late struct {
	w     http.ResponseWriter
	after time.Duration

	mu    sync.Mutex  // guards w and what follows
	timer *time.Timer // of the next comment
	began bool        // the answer is a stream
	over  bool
}

func answerLate(w http.ResponseWriter, after time.Duration) *late {
	l := &late{w: w, after: after}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.timer = time.AfterFunc(after, l.comment)
	return l
}

func (l *late) comment() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.over {
		return
	}
	l.begin()
	if _, err := l.w.Write([]byte(underWay)); err == nil && http.NewResponseController(l.w).Flush() == nil {
		l.timer.Reset(l.after)
	}
}

// begin writes the header of a stream of events, once. The caller holds mu.
func (l *late) begin() {
	if l.began {
		return
	}
	l.began = true
	l.w.Header().Set("Content-Type", "text/event-stream")
	l.w.Header().Set("Cache-Control", "no-cache, no-transform")
}

// end writes the answer, which is one line of JSON. The request may end after that, and not before.
func (l *late) end(answer []byte) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.over = true
	l.timer.Stop()
	if l.began {
		answer = append(append([]byte("event: message\ndata: "), answer...), "\n\n"...)
	} else {
		l.w.Header().Set("Content-Type", "application/json")
		l.w.Header().Set("Content-Length", strconv.Itoa(len(answer)))
	}
	_, _ = l.w.Write(answer) // a client that is gone reads no answer
}
