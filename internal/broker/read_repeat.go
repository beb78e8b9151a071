package broker

import (
	"context"
	"strings"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
)

// rereadAfter is how long a read of a cluster waits for its answer before it is sent again, unless a new leader
// announces itself. A request that arrives during an election may never be answered.
const (
	rereadAfter     = time.Second
	rereadBusyAfter = 2500 * time.Millisecond
)

// reread is a requester for requests that change nothing and cost the broker little. Their subject ends with
// the stream's name. It must not be used while the streams are opened, which sets j.clustered.
func (j *JetStream) reread(ctx context.Context, subject string, body []byte) (*nats.Msg, error) {
	if j.conn.hedge.busy() { // the answer is more likely late than lost
		return j.rereadEvery(ctx, rereadBusyAfter, subject, body)
	}

	return j.rereadEvery(ctx, rereadAfter, subject, body)
}

// rereadCostly is reread for requests that may cost the broker much. Only a new leader gets them again.
func (j *JetStream) rereadCostly(ctx context.Context, subject string, body []byte) (*nats.Msg, error) {
	return j.rereadEvery(ctx, time.Hour, subject, body) // longer than any request waits
}

func (j *JetStream) rereadEvery(ctx context.Context, every time.Duration, subject string, body []byte) (*nats.Msg, error) {
	ask := func(ctx context.Context) (*nats.Msg, error) { return j.conn.nc.RequestWithContext(ctx, subject, body) }
	if !j.clustered {
		return ask(ctx)
	}

	stream := subject[strings.LastIndexByte(subject, '.')+1:]
	hurry := func(t *time.Timer) func() { return j.conn.elections.hurry(stream, t) }

	return firstAnswer(ctx, every, hurry, j.conn.suspect, ask)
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
