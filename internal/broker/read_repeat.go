package broker

import (
	"context"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
)

// rereadAfter is how long a read of a cluster waits for its answer before it is sent again. A
// request that arrives during an election is never answered, not even by the new leader.
const (
	rereadAfter     = time.Second
	rereadBusyAfter = 2500 * time.Millisecond
)

// reread is a requester for requests that change nothing and cost the broker little. It must not be
// used while the streams are opened, which sets j.clustered.
func (j *JetStream) reread(ctx context.Context, subject string, body []byte) (*nats.Msg, error) {
	if !j.clustered {
		return j.conn.nc.RequestWithContext(ctx, subject, body)
	}

	every := rereadAfter
	if j.conn.hedge.busy() { // the answer is more likely late than lost
		every = rereadBusyAfter
	}

	return firstAnswer(ctx, every, j.conn.suspect, func(ctx context.Context) (*nats.Msg, error) {
		return j.conn.nc.RequestWithContext(ctx, subject, body)
	})
}

// firstAnswer calls ask, and after each interval without a result calls silent and ask again. It
// returns the first result of any call, so a broker that is always slow is heard too. ask must
// return when its context ends.
func firstAnswer[T any](ctx context.Context, interval time.Duration, silent func(), ask func(context.Context) (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	first := make(chan result, 1)
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		asking.Go(func() {
			value, err := ask(ctx)
			select {
			case first <- result{value, err}:
			default:
			}
		})
		select {
		case r := <-first:
			return r.value, r.err
		case <-tick.C:
			silent()
		}
	}
}
