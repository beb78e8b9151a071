package broker

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
)

// Samples is how many samples a log clock keeps: its memory is bounded, and
// nothing of the interface shows it.
func Samples(c *LogClock) int { return len(c.kept) }

// Doubt says what speaks against a broker's words about a stream.
func Doubt(answer string) (string, error) {
	var i streamInfo
	err := json.Unmarshal([]byte(answer), &i)
	return i.doubt(), err
}

// WriteError is what a writer is told of the broker's refusal with that code.
func WriteError(code int) error { return writeError(&apiError{ErrCode: code}, nil) }

// InTime says whether a message counts as the log's end that arrives so long after it was
// sent. The log goes on by one message a second, and its leader is asked as often.
func InTime(late time.Duration) bool {
	const seq = 1000
	f := &follower{s: &jsStream{}, batch: []events.Message{{Seq: seq}}}
	sent := time.Now().Add(10 * time.Second)
	for head := uint64(seq - 9); time.Since(sent) < late; head++ {
		f.s.heads.note(head)
		<-time.After(time.Second)
	}
	return f.inTime()
}

// JournalLine is how a journal notes a purge that is made now.
func JournalLine(filter string, below uint64) string {
	return "\n" + pastPurge{filter, below, time.Now().UnixNano()}.line()
}

const JournalSize = journalSize

// MaxSent is how many writes of a stream are on their way at a time, to a single server.
const MaxSent = maxSent

// Queue returns a function that waits until a write may be sent, as if to a stream of so many replicas.
func Queue(replicas int) func(context.Context) (leave func(), err error) {
	return newQueue(replicas).enter
}

// Break breaks the store's connection, which comes back by itself.
func Break(s Store) error { return s.(*JetStream).conn.nc.ForceReconnect() }

// ServerName is the server to which the connection is made.
func (c *Conn) ServerName() string { return c.nc.ConnectedServerName() }

// Pause is how long the client waits after it has tried all servers so many times.
func (c *Conn) Pause(times int) time.Duration { return c.pause(times) }

// Reconnected gets a value after each reconnect.
func (c *Conn) Reconnected() <-chan struct{} { return c.watch() }

// WhileSilent calls leave whenever too many questions in a row got no answer.
var WhileSilent = whileSilent

var VersionBelow = versionBelow

// Compacted reports for each configured stream whether a message may replace an earlier one.
func Compacted() map[events.Stream]bool {
	all := map[events.Stream]bool{}
	for _, s := range allSettings("acme") {
		all[s.stream] = s.perSubj > 0 && !s.once
	}
	return all
}

// Frozen reports whether the store's connection would leave its server.
func Frozen(s Store) bool { return s.(*JetStream).conn.frozen() }

// What a reader decides with when its server may be lost.
type (
	Suspicion = suspicion
	Timeout   = timeout
	Heads     = heads
)

func (s *suspicion) Look(known, received uint64) bool { return s.look(known, received) }

func (t *timeout) Limit() time.Duration { return t.limit() }
func (t *timeout) Run(ctx context.Context, ask func(context.Context) error) error {
	return t.run(ctx, ask)
}

func (h *heads) Note(last uint64) { h.note(last) }
func (h *heads) Reach(seq uint64) { h.reach(seq) }
func (h *heads) Newest() uint64   { return h.newest.Load() }

var FirstAnswer = firstAnswer[time.Time]

// WatchBehind watches a reader without a connection that lacks a message, and for which so many have arrived.
func WatchBehind(ctx context.Context, st events.Stream, clustered bool, arrived int) error {
	f := &follower{
		s:     &jsStream{settings: settings{stream: st}, js: &JetStream{clustered: clustered}},
		heard: &listener{messages: make(chan *nats.Msg, arrived)},
	}
	for range arrived {
		f.heard.messages <- &nats.Msg{}
	}
	f.s.heads.reach(1)
	return f.watch(ctx, nil)
}

// HedgeDelay is the delay after answers with these latencies.
func HedgeDelay(missed int, latencies ...time.Duration) time.Duration {
	var h hedge
	for _, l := range latencies {
		h.observe(l)
	}
	return h.delay(missed)
}

func StayRemote(j *JetStream) { j.stayRemote = true }

func HearsLeader(j *JetStream, ask func() error) bool { return j.conn.hearsLeader(ask) }

const MaxBlockRecords = maxBlockRecords

// NewestMarker returns the identity of a stream for a reader at position upTo:
// its creation and the newest marker at or below. Without a marker there, only
// the creation is set.
func NewestMarker(ctx context.Context, store Store, st events.Stream, upTo uint64) (events.StreamIdentity, error) {
	newest, err := store.Stream(st).Last(ctx, markerFilterOf(store, st))
	if err != nil && !errors.Is(err, events.ErrNotFound) {
		return events.StreamIdentity{}, err
	}
	return markerUpTo(ctx, store, st, newest, upTo)
}

// WithElections is a store whose streams can get a new leader.
type WithElections struct {
	Store
	leaders elections
}

func (w *WithElections) elections() *elections { return &w.leaders }

// Elect returns after the last echo.
func (w *WithElections) Elect(ctx context.Context, st events.Stream) {
	w.leaders.elected(w.Subjects().StreamName(st), ctx.Done())
}

var (
	AwaitingLeader = awaitingLeader
	ReadError      = func(code int) error { return readError(&apiError{ErrCode: code}) }
)

// ListOver lists subjects of MAIL over a connection to a plain server, as if that were a cluster. elect announces a new leader.
func ListOver(nc *nats.Conn) (list func(context.Context, string) (map[string]uint64, error), elect func()) {
	j := &JetStream{conn: &Conn{nc: nc}, clustered: true, timeout: time.Minute}
	s := &jsStream{settings: allSettings("crewlet")[1], js: j}

	return s.Subjects, func() { j.conn.elections.end(s.name) }
}

// Lose notes that a marker has shown a stream to be set back below a position.
func Lose(s Store, st events.Stream, from uint64) { s.floors().streams.of(st).lostFrom.Store(from) }

// Forbidden reports whether a connection would take its last error for a missing permission.
func Forbidden(nc *nats.Conn) bool { return (&Conn{nc: nc}).forbidden() }

const ElectedSubject = electedSubject
