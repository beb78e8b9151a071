package broker

import (
	"cmp"
	"errors"
	"log/slog"
	"runtime"
	"time"

	"github.com/nats-io/nats.go"
)

// A client leaves a server that answers none of quickPings in a row, each within quickPingFor or what Pulses.Expect has set, and
// sends nothing else meanwhile.
// Pings are counted, not time: after a pause of this process the connection is as good as before.
const (
	quickPings   = 2
	quickPingFor = time.Second
)

// suspect says that a request has gone unanswered for long. It does not block.
func (c *Conn) suspect() {
	select {
	case c.suspected <- struct{}{}:
	default:
	}
}

// leaveFrozen pings the server whenever it is suspected, and changes to another if it is silent,
// until the connection is closed. The client's own pings are rare, so that an idle fleet stays quiet.
func (c *Conn) leaveFrozen(log *slog.Logger) {
	for {
		select {
		case <-c.closed:
			return
		case <-c.suspected:
		}
		if len(c.nc.Servers()) > 1 && c.frozen() {
			log.Warn("broker_silent", "server", c.nc.ConnectedServerName(), "do", "nothing, if it stops; else see whether that server runs and can be reached")
			_ = c.nc.ForceReconnect() // it fails only if the connection is closed
		}
	}
}

// frozen reports whether one connection stayed open through quickPings and brought nothing. On a
// busy connection the answer to a ping may wait behind other messages.
func (c *Conn) frozen() bool {
	before := c.nc.Stats()
	for range quickPings {
		if !c.Connected() || !errors.Is(c.nc.FlushTimeout(cmp.Or(time.Duration(c.pingFor.Load()), quickPingFor)), nats.ErrTimeout) {
			return false
		}
	}

	runtime.Gosched() // in a starved process, timers run before the goroutine that reads the connection
	after := c.nc.Stats()
	return c.Connected() && after.Reconnects == before.Reconnects && after.InMsgs == before.InMsgs
}
