package chatapi

import (
	"context"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/graph/adapter"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

// A client is told of a delay once so many looks in a row have found it. That takes longer than the takeover of a seat
// and than most rate limits, but less than the minute after which proxies give up.
const (
	lookEvery   = 15 * time.Second
	looksToTell = 3
)

var (
	// seatDelays keep a seat from beginning any turn. Other mail gets its turn without anybody's help.
	seatDelays = []string{outcome.ForCap, outcome.ForService, outcome.ForFault, outcome.ForPause, outcome.ForNode}
	// longDelays also has those that can keep one conversation waiting for minutes, while its seat serves others.
	longDelays = append([]string{outcome.ForCall, outcome.ForProvider, outcome.ForRetry, outcome.ForJob}, seatDelays...)
)

// A delay counts the looks in a row at which work waited for one of some kinds.
type delay struct {
	kinds []string
	looks int
}

// due takes the result of a look, and reports whether the client is to be told now, which is once in each delay.
func (d *delay) due(wait *outcome.Wait) bool {
	switch {
	case wait != nil && wait.For == outcome.ForUnknown: // that does not show that the delay is over
		return false
	case wait == nil || !slices.Contains(d.kinds, wait.For) || awaitsTakeover(*wait):
		d.looks = 0
		return false
	}
	d.looks++

	return d.looks == looksToTell
}

// awaitsTakeover reports whether a silent holder's lease has yet to end. A client is not to notice an ordinary failover.
func awaitsTakeover(wait outcome.Wait) bool { return wait.For == outcome.ForNode && wait.Until != nil }

// await follows work for a client that can be told only one thing, so a delay of the seat ends the wait.
func (h Handler) await(ctx context.Context, ref intake.Ref) (p adapter.Progress, err error) {
	d := delay{kinds: seatDelays}
	next := time.Now() // the time that looks take must not add up beyond maxWait
	for range maxWait / lookEvery {
		next = next.Add(lookEvery)
		p, err = adapter.FollowRef(ctx, h.Node, ref, time.Until(next), nil)
		if err != nil || p.State != outcome.Working || d.due(p.Wait) {
			break
		}
	}

	return p, err
}

// watch follows work for a stream. It shows the note of a delay as text that the seat then discards, and waits on.
func (h Handler) watch(ctx context.Context, ref intake.Ref, show func(preview.Event) error) (adapter.Progress, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var (
		progress adapter.Progress
		failed   error
	)
	previews := make(chan preview.Event) // read until it is closed
	go func() {
		defer close(previews)
		progress, failed = adapter.FollowRef(ctx, h.Node, ref, maxWait, func(e preview.Event) error {
			previews <- e
			return nil
		})
	}()
	showAll := func(es ...preview.Event) {
		for _, e := range es {
			if show(e) != nil {
				cancel()
			}
		}
	}
	looks := time.NewTicker(lookEvery)
	defer looks.Stop()
	d := delay{kinds: longDelays}
	for {
		select {
		case e, more := <-previews:
			if !more {
				return progress, failed
			}
			if e.Kind != preview.Waiting {
				d.looks = 0
			}
			showAll(e)
		case <-looks.C:
			if p := adapter.Unfinished(ctx, h.Node, ref); d.due(p.Wait) {
				reset := preview.Event{Kind: preview.Reset}
				showAll(reset, preview.Event{Kind: preview.Text, Text: p.Text}, reset)
			}
		}
	}
}
