package nodes

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/seat-tenure/tenure/test/bench/brokers"
)

// PlainJetStream is a queue as one would write it on JetStream: a process with a server
// that flushes every write, and a durable consumer for each seat. It has no lease and no
// fence. The command is one that calls ServeJetStream.
func PlainJetStream(program string, args ...string) Peer {
	return Peer{Name: "plain-jetstream", Start: func(ctx context.Context, dir string) (*Running, error) {
		cmd := Command(ctx, program, args...)
		cmd.Env = append(os.Environ(), "TMPDIR="+dir) // what it stores goes with the folder
		out, err := cmd.StdoutPipe()
		if err != nil {
			return nil, err
		}
		if err := cmd.Start(); err != nil {
			return nil, err
		}
		url, err := bufio.NewReader(out).ReadString('\n')
		if err != nil {
			Kill(cmd)
			return nil, fmt.Errorf("the server did not say where it listens: %w", err)
		}
		q := &queue{wait: map[string]chan struct{}{}}
		if err := q.connect(ctx, strings.TrimSpace(url)); err != nil {
			Kill(cmd)
			return nil, err
		}
		return &Running{Send: q.send, Processes: []int{cmd.Process.Pid}, Stop: func() { q.conn.Close(); Kill(cmd) }}, nil
	}}
}

// The streams of the queue.
const (
	mailStream   = "MAIL"
	resultStream = "RESULTS"
)

// ServeJetStream serves the queue and works on its messages until ctx ends. It prints its
// URL once it takes messages.
func ServeJetStream(ctx context.Context) error {
	fleet, err := brokers.Start(ctx, 1, true)
	if err != nil {
		return err
	}
	defer fleet.Close()
	conn, err := nats.Connect("", nats.InProcessServer(fleet.Server()))
	if err != nil {
		return err
	}
	defer conn.Close()
	js, err := jetstream.New(conn)
	if err != nil {
		return err
	}
	for _, c := range []jetstream.StreamConfig{
		{Name: mailStream, Subjects: []string{"mail.*"}, Retention: jetstream.WorkQueuePolicy},
		{Name: resultStream, Subjects: []string{"result.*.*"}},
	} {
		if _, err := js.CreateStream(ctx, c); err != nil {
			return err
		}
	}
	for i := range PeerSeats {
		if err := work(ctx, js, Seat(i)); err != nil {
			return err
		}
	}
	fmt.Fprintln(os.Stdout, fleet.URL())
	<-ctx.Done()
	return nil
}

// work is a seat's agent: it echoes one message at a time, and acknowledges it when the
// result is stored.
func work(ctx context.Context, js jetstream.JetStream, seat string) error {
	consumer, err := js.CreateConsumer(ctx, mailStream, jetstream.ConsumerConfig{
		Durable: seat, FilterSubject: "mail." + seat, AckPolicy: jetstream.AckExplicitPolicy, MaxAckPending: 1,
	})
	if err != nil {
		return err
	}
	_, err = consumer.Consume(func(m jetstream.Msg) {
		id := m.Headers().Get(jetstream.MsgIDHeader)
		echo := fmt.Appendf(nil, `{"echo":%s}`, m.Data())
		if _, err := js.Publish(ctx, "result."+seat+"."+id, echo, jetstream.WithMsgID(id)); err == nil {
			_ = m.DoubleAck(ctx) // without it the message comes again, as it does without a result
		}
	}, jetstream.PullMaxMessages(1))
	return err
}

// queue is the senders' side.
type queue struct {
	conn *nats.Conn
	js   jetstream.JetStream
	mu   sync.Mutex
	wait map[string]chan struct{}
}

// connect follows the results from their stream, so that a sender learns of one when it
// is stored.
func (q *queue) connect(ctx context.Context, url string) (err error) {
	if q.conn, err = nats.Connect(url); err != nil {
		return err
	}
	if q.js, err = jetstream.New(q.conn); err != nil {
		return err
	}
	results, err := q.js.OrderedConsumer(ctx, resultStream, jetstream.OrderedConsumerConfig{})
	if err != nil {
		return err
	}
	_, err = results.Consume(func(m jetstream.Msg) {
		id := m.Headers().Get(jetstream.MsgIDHeader)
		q.mu.Lock()
		defer q.mu.Unlock()
		if done := q.wait[id]; done != nil {
			close(done)
			delete(q.wait, id)
		}
	})
	return err
}

func (q *queue) send(ctx context.Context, seat, id string) error {
	done := make(chan struct{})
	q.mu.Lock()
	q.wait[id] = done
	q.mu.Unlock()
	if _, err := q.js.Publish(ctx, "mail."+seat, []byte(`{"text":"hello"}`), jetstream.WithMsgID(id)); err != nil {
		return err
	}
	select {
	case <-done:
		return nil
	case <-time.After(mailWithin):
		return fmt.Errorf("message %s to %s had no result in %v", id, seat, mailWithin)
	case <-ctx.Done():
		return ctx.Err()
	}
}
