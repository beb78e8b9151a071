package broker

import (
	"errors"
	"math/rand/v2"
	"time"

	"github.com/nats-io/nats.go"
)

// maxRefusedWait bounds the pause after servers have refused a node, which grows by a second each time. The node's
// credentials may be valid again soon.
const maxRefusedWait = 15 * time.Second

const refusedDo = "write the secret that the servers have now into stream.urls and restart the node, or renew the file of stream.credentials"

// unauthorized says whether a server did not let the node in, or no longer does.
func unauthorized(err error) bool {
	return errors.Is(err, nats.ErrAuthorization) || errors.Is(err, nats.ErrAuthRevoked)
}

// expired says whether a server ends a connection because its credentials have expired. The client reads the renewed
// file and comes back. If that is refused, the error is ErrAuthorization.
func expired(err error) bool {
	return errors.Is(err, nats.ErrAuthExpired) || errors.Is(err, nats.ErrAccountAuthExpired)
}

// pause is how long the client waits after it has tried all servers so many times.
func (c *Conn) pause(times int) time.Duration {
	if c.refused.Load() {
		return min(time.Duration(times)*time.Second, maxRefusedWait)
	}
	return reconnectWait + rand.N(reconnectWait)
}
