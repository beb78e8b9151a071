package server

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/time/rate"

	"github.com/seat-tenure/tenure/internal/broker"
)

// serverLog hands the server's log to slog and notices that it gave up.
type serverLog struct {
	log     *slog.Logger
	conns   *rate.Limiter
	stopped atomic.Bool // see Server.StoreStopped

	mu     sync.Mutex
	fatal  error
	failed chan struct{} // closed at the first fatal error
}

func (l *serverLog) failure() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.fatal
}

// routine is what the server calls a warning or an error and is neither here: a
// cluster's other servers start after this one and are stopped before it, each
// node's password is its own or the operator's choice, and a snapshot at the end
// is how it stops. What a lost server means is said by those who wait for it.
var routine = []string{
	"Error trying to connect to route", "Plaintext passwords detected", "Waiting for routing to be established",
	"JetStream has not established contact with a meta leader",
	"meta leader transfer", // of a damaged server that leaves
	// What a server finds after a kill -9, and mends by itself.
	"Stream state outdated", "Recovering stream state from index errored", "Metalayer blocking snapshot",
}

// stopped is how the server says that it refuses writes, to one stream or to all, until it is started again.
// Room that is made on its disk meanwhile does not change that.
var stopped = []string{"ritical write error", "will be DISABLED", "disabling JetStream"}

// full is how it says that the log has taken the room that it may take. It accepts writes again once mail is
// settled; more room on the disk counts only after a restart.
const full = "resource limits exceeded"

// Limits of what the server logs about single connections, in lines a second: otherwise
// any client that reaches it could fill the disk.
const (
	connLines       = 0.1
	connLinesAtOnce = 10
)

func aboutConn(text string) bool {
	return strings.Contains(text, " - cid:") || strings.Contains(text, " - rid:") // clients and routes
}

func (l *serverLog) say(log func(msg string, args ...any), format string, v []any) {
	text := fmt.Sprintf(format, v...)
	contains := func(part string) bool { return strings.Contains(text, part) }
	forGood := slices.ContainsFunc(stopped, contains)
	switch {
	case aboutConn(text): // first: the text has names that a stranger chose, which may read like any of the others
		if !l.conns.Allow() {
			log = l.log.Debug
		}
	case forGood || contains(full):
		if forGood {
			l.stopped.Store(true)
		}
		l.log.Error("broker_store_stopped", "text", text, "do", broker.StoreStoppedDo)
		return
	case slices.ContainsFunc(routine, contains):
		log = l.log.Debug
	}
	log("broker_server", "text", text)
}

// The server's notices are its start and its raft elections: details to us. But one is
// why it cuts a connection, whose owner learns no more than that it was cut.

func (l *serverLog) Noticef(format string, v ...any) {
	if strings.Contains(format, " - Slow Consumer ") && l.conns.Allow() { // the format begins with the connection
		l.log.Warn("broker_slow_consumer", "text", fmt.Sprintf(format, v...), "do", broker.SlowConsumerDo)
		return
	}
	l.detail(format, v)
}
func (l *serverLog) Warnf(format string, v ...any)  { l.say(l.log.Warn, format, v) }
func (l *serverLog) Errorf(format string, v ...any) { l.say(l.log.Error, format, v) }
func (l *serverLog) Debugf(format string, v ...any) { l.detail(format, v) }
func (l *serverLog) Tracef(format string, v ...any) { l.detail(format, v) }

// detail spends none of the lines about connections. Each attempt of a server with the wrong secret begins with a
// notice, which would take the line that the error needs.
func (l *serverLog) detail(format string, v []any) {
	if text := fmt.Sprintf(format, v...); aboutConn(text) {
		l.log.Debug("broker_server", "text", text)
		return
	}
	l.say(l.log.Debug, format, v)
}

func (l *serverLog) Fatalf(format string, v ...any) {
	l.say(l.log.Error, format, v)
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.fatal == nil {
		l.fatal = fmt.Errorf(format, v...)
		close(l.failed)
	}
}
