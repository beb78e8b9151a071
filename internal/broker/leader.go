package broker

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Limits of the search for the log's leader.
const (
	leaderAsked = 5 * time.Second // how often a connection asks for the leader
	askedAgain  = 2 * time.Second // the same after a question without an answer; also how long it waits for one
	// electionFor is how many questions in a row an election may leave without an answer: it takes 4 to 9 s.
	electionFor = 6
	// maxPatience bounds that number, which doubles with each change: the leader may be silent to all servers.
	maxPatience = 24
)

// seekLeader changes to another server whenever the log's leader does not answer through this one, until the
// connection is closed. A server that is cut off from the others still answers pings, so the client would stay with it
// for ever.
func (c *Conn) seekLeader(ctx context.Context, prefix string, log *slog.Logger) {
	fleet := &jsStream{settings: allSettings(prefix)[0], js: &JetStream{conn: c, timeout: askedAgain}}
	ask := func() (asked, answered bool) {
		if !c.Connected() || len(c.nc.Servers()) < 2 {
			return false, false // there is nothing to leave
		}
		return true, c.hearsLeader(func() error {
			_, err := fleet.info(ctx, struct{}{})
			return err
		})
	}
	whileSilent(c.closed, ask, func(questions int) {
		log.Warn("broker_cut_off", "server", c.nc.ConnectedServerName(), "unanswered", questions, "do", "nothing, if it stops; else see whether the servers that carry the log reach each other")
		_ = c.nc.ForceReconnect() // it fails only if the connection is closed
	})
}

// hearsLeader reports whether the leader answers ask, or a more patient caller meanwhile. If all nodes left their
// servers because the leader is slow, their new consumers would slow it down further.
func (c *Conn) hearsLeader(ask func() error) bool {
	before := c.leaderAnswers.Load()
	answered := !errors.Is(ask(), events.ErrUnavailable) // a refusal is an answer

	return answered || c.leaderAnswers.Load() != before
}

// whileSilent calls leave whenever too many questions in a row got no answer. It counts questions, not time: after a
// pause of this process the connection is as good as before.
func whileSilent(closed <-chan struct{}, ask func() (asked, answered bool), leave func(questions int)) {
	tick := time.NewTicker(leaderAsked)
	defer tick.Stop()
	unanswered, patience := 0, electionFor
	for {
		select {
		case <-closed:
			return
		case <-tick.C:
		}
		switch asked, answered := ask(); {
		case !asked:
			unanswered = 0
			continue
		case answered:
			tick.Reset(leaderAsked)
			unanswered, patience = 0, electionFor
			continue
		case unanswered == 0:
			tick.Reset(askedAgain)
		}
		if unanswered++; unanswered >= patience {
			leave(unanswered)
			unanswered, patience = 0, min(2*patience, maxPatience)
		}
	}
}
