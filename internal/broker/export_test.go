package broker

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"time"

	"github.com/ThreeDotsLabs/watermill"
	"github.com/ThreeDotsLabs/watermill/message"
	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"golang.org/x/time/rate"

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

// What strangers may take of a server.
const (
	MaxSenders    = maxSenders
	MaxSenderSubs = maxSenderSubs
)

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

// WithRoom returns the configuration of a server whose log may take so many bytes.
func (c ServerConfig) WithRoom(bytes int64) ServerConfig {
	c.maxStore = bytes
	return c
}

// Redirect has the server deliver to another subject what is published to this one, until restore.
func (s *Server) Redirect(subject, to string) (restore func(), err error) {
	account, err := s.ns.LookupAccount(nodesAccount)
	if err != nil {
		return nil, err
	}
	return func() { account.RemoveMapping(subject) }, account.AddMapping(subject, to)
}

// CopyOf describes this server's own copy of a stream.
func (s *Server) CopyOf(name string) string {
	info, err := s.ns.Jsz(&server.JSzOptions{Accounts: true, Streams: true})
	if err != nil {
		return err.Error()
	}
	for _, account := range info.AccountDetails {
		for _, stream := range account.Streams {
			if stream.Name == name {
				return fmt.Sprintf("%d messages up to %d", stream.State.Msgs, stream.State.LastSeq)
			}
		}
	}

	return "no copy"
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

// WithoutQuestions carries the bus of an earlier build, which listens for no questions.
type WithoutQuestions struct{ BusCarrier }

func (c WithoutQuestions) dialBus(ctx context.Context) (busConn, error) {
	conn, err := c.BusCarrier.dialBus(ctx)
	return deafConn{conn}, err
}

type deafConn struct{ busConn }

func (c deafConn) ends(codec *busCodec, logger watermill.LoggerAdapter) (message.Publisher, message.Subscriber, error) {
	out, in, err := c.busConn.ends(codec, logger)
	return out, deaf{in}, err
}

type deaf struct{ message.Subscriber }

func (d deaf) Subscribe(ctx context.Context, topic string) (<-chan *message.Message, error) {
	return d.Subscriber.Subscribe(ctx, strings.Replace(topic, "._question.", "._unheard.", 1))
}

// StoppedBy says whether the server refuses writes for good once it has logged that.
func StoppedBy(line string) bool {
	s := &Server{log: &serverLog{log: slog.New(slog.DiscardHandler), conns: rate.NewLimiter(connLines, connLinesAtOnce)}}
	s.log.Errorf("%s", line)
	s.log.Errorf("something else")
	return s.StoreStopped()
}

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

type Survey = survey

// SurveyOf reads a word for each of the servers a, b, ...: the last sequence of its copy of the stream S, "new" for one
// that waits to join, "none" for a member without the stream, and "-" for one that is silent.
func SurveyOf(words string, replicas int) Survey {
	v := survey{}
	for i, word := range strings.Fields(words) {
		r := serverReport{joining: word == "new", streams: map[string]streamCopy{}}
		if last, err := strconv.ParseUint(word, 10, 64); err == nil {
			r.streams["S"] = streamCopy{last, replicas, format}
		}
		if word != "-" {
			v[string(rune('a'+i))] = r
		}
	}
	return v
}

func (v survey) MayJoin(earlier Survey, servers int) error { return v.mayJoin(earlier, servers) }
func (v survey) MayRestore(fleet string) error             { return v.mayRestore(fleet) }
func (v survey) Behind(earlier Survey) []string            { return v.behind(earlier) }

// MarkRestoring makes a server's copy of S what an unfinished restore left.
func (v survey) MarkRestoring(name string) { v[name].streams["S"] = streamCopy{1, 3, formatRestoring} }

func (s *Server) DiskHolds(size, replicas int) error { return s.diskHolds(size, replicas) }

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

var LedElsewhere = ledElsewhere

func (s *Server) Leaders() map[string]string { return s.leaders() }

// Consumers counts those that this server runs.
func (s *Server) Consumers() int {
	info, err := s.ns.Jsz(nil)
	if err != nil {
		return -1
	}
	return info.Consumers
}

// HedgeDelay is the delay after answers with these latencies.
func HedgeDelay(missed int, latencies ...time.Duration) time.Duration {
	var h hedge
	for _, l := range latencies {
		h.observe(l)
	}
	return h.delay(missed)
}

func Pacing(least, most time.Duration) func(time.Time) time.Duration {
	return (&pacing{least: least, most: most}).next
}

func StayRemote(j *JetStream) { j.stayRemote = true }

func HearsLeader(j *JetStream, ask func() error) bool { return j.conn.hearsLeader(ask) }

const MaxBlockRecords = maxBlockRecords

// StepDown asks a stream's leader to hand over to another server.
func (j *JetStream) StepDown(ctx context.Context, st events.Stream, successor string) error {
	return j.stepDown(ctx, j.Subjects().StreamName(st), successor)
}

func (v survey) MayMend(streams []string, servers int) error { return v.mayMend(nil, streams, servers) }

// StartUnchecked starts a server as a build would that knows nothing of seals.
func (c ServerConfig) StartUnchecked(ctx context.Context) (*Server, error) {
	c.Log = slog.New(slog.DiscardHandler)
	return c.start(ctx, false)
}

var Advertise = advertise

func (s *Server) Rotation() string { return s.rotation() }

// AdmitsSender checks a client as a server does that has a second secret.
func (s *Server) AdmitsSender(client server.ClientAuthentication) bool {
	sender := &server.User{Username: clientUser, Account: server.NewAccount("SENDERS")}
	return (&clientCheck{ns: s.ns, users: []*server.User{sender}, second: "second"}).Check(client)
}
