package broker

import (
	"bytes"
	"context"
	"encoding/json"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// rereadAfter is how long a read of a cluster waits for its answer before it is sent again, unless a new leader
// announces itself. A request that arrives during an election may never be answered.
const (
	rereadAfter     = time.Second
	rereadBusyAfter = 2500 * time.Millisecond
)

// A read is refused while its stream or the cluster has no leader. It is repeated for about as long as a quick election takes.
const (
	refusedRepeats = 20
	refusedPause   = 25 * time.Millisecond
)

// reread is a requester for requests that change nothing and cost the broker little. Their subject ends with
// the stream's name. It must not be used while the streams are opened, which sets j.clustered.
func (j *JetStream) reread(ctx context.Context, subject string, body []byte) (*nats.Msg, error) {
	if !j.clustered {
		return j.conn.nc.RequestWithContext(ctx, subject, body)
	}

	every := rereadAfter
	if j.conn.hedge.busy() { // the answer is more likely late than lost
		every = rereadBusyAfter
	}

	stream := subject[strings.LastIndexByte(subject, '.')+1:]
	hurry := func(t *time.Timer) func() { return j.conn.elections.hurry(stream, t) }

	return firstAnswer(ctx, every, hurry, j.conn.suspect, func(ctx context.Context) (*nats.Msg, error) {
		return pastElection(ctx, func() (*nats.Msg, error) { return j.conn.nc.RequestWithContext(ctx, subject, body) })
	})
}

// pastElection repeats ask while it is refused for want of a leader, and returns the last answer.
func pastElection(ctx context.Context, ask func() (*nats.Msg, error)) (*nats.Msg, error) {
	for repeats := 0; ; repeats++ {
		m, err := ask()
		mayPass := err == nil && repeats < refusedRepeats && lacksLeader(m.Data)
		if !mayPass || !retry.Sleep(ctx, refusedPause) {
			return m, err
		}
	}
}

func lacksLeader(answer []byte) bool {
	var failed struct {
		Error apiError `json:"error"`
	}

	return bytes.Contains(answer, []byte(`"error"`)) && json.Unmarshal(answer, &failed) == nil && failed.Error.ErrCode == codeNotAvailable
}

// firstAnswer calls ask, and after each interval without a result calls silent and ask again. hurry may
// shorten an interval. It returns the first result of any call, so a broker that is always slow is heard too.
// ask must return when its context ends.
func firstAnswer[T any](ctx context.Context, interval time.Duration, hurry func(*time.Timer) (done func()), silent func(), ask func(context.Context) (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	first := make(chan result, 1)
	tick := time.NewTimer(interval)
	defer tick.Stop()
	for {
		done := hurry(tick)
		asking.Go(func() {
			value, err := ask(ctx)
			select {
			case first <- result{value, err}:
			default:
			}
		})
		select {
		case r := <-first:
			done()
			return r.value, r.err
		case <-tick.C:
			done()
			tick.Reset(interval)
			silent()
		}
	}
}
