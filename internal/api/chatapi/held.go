package chatapi

import (
	"context"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/api/adapter"
	"github.com/seat-tenure/tenure/internal/work/intake"
	"github.com/seat-tenure/tenure/internal/work/outcome"
	"github.com/seat-tenure/tenure/internal/work/preview"
)

// A client is told of a delay once so many looks in a row have found it. That takes longer than the takeover of a seat
// and than most rate limits, but less than the minute after which proxies give up.
const (
	lookEvery   = 15 * time.Second
	looksToTell = 3
)

// A delay counts the looks in a row at which the seat could begin no turn. Mail that waits behind other mail, or for its
// next attempt, is not delayed in this sense: it gets its turn without anybody's help.
type delay struct {
	looks int

	queued int  // looks at which a stream's mail waited although the seat could begin turns
	told   bool // the stream has had a note since its last text or step
}

// look takes the result of Handler.obstacle, and returns a note for the client once in each delay.
func (d *delay) look(obstacle string) (note string) {
	if obstacle == "" {
		d.looks = 0
		return ""
	}
	d.looks++
	if d.looks != looksToTell {
		return ""
	}
	return "The work has not ended yet. It waits because " + obstacle + ", and goes on afterwards. There is no need to send it again."
}

// obstacle returns why the seat can begin no turn, or "". waitsFor is what the previews said last.
func (h Handler) obstacle(ctx context.Context, handle, waitsFor string) string {
	if waitsFor == preview.ForCap {
		return "the seat has reached a budget or a rate limit"
	}
	switch paused, unserved := h.Node.Halted(ctx, handle); {
	case paused && waitsFor == preview.ForQueue: // a turn that runs already goes on
		return "the seat is paused"
	case unserved:
		return "no node runs the seat"
	}
	return ""
}

// await follows work for a client that can be told only one thing, so a delay ends the wait.
func (h Handler) await(ctx context.Context, ref intake.Ref) (p adapter.Progress, err error) {
	var d delay
	for range maxWait / lookEvery {
		p, err = adapter.FollowRef(ctx, h.Node, ref, lookEvery, nil)
		if err != nil || p.State != outcome.Working {
			break
		}
		if note := d.look(h.obstacle(ctx, ref.Handle, p.WaitsFor)); note != "" {
			p.Text = note
			break
		}
	}
	return p, err
}

// streamNote takes a look for a stream, and returns its note or "". A note does not end a stream, so it is also told of a
// long wait of its conversation alone.
func (h Handler) streamNote(ctx context.Context, ref intake.Ref, d *delay, waitsFor string) string {
	obstacle := h.obstacle(ctx, ref.Handle, waitsFor)
	note := d.look(obstacle)
	if waitsFor == preview.ForQueue && obstacle == "" && !d.told {
		d.queued++
	}
	if note == "" && d.queued < looksToTell {
		return ""
	}

	d.queued = 0
	p := adapter.Explained(ctx, h.Node, ref.Handle, ref.ID, adapter.Progress{State: outcome.Working, Text: note})
	if note == "" && (p.Wait == nil || !slices.Contains(longWaits, p.Wait.For)) {
		return ""
	}
	d.told = true

	return p.Text
}

// longWaits can keep one conversation waiting for minutes, while its seat serves others.
var longWaits = []string{outcome.ForCall, outcome.ForProvider, outcome.ForRetry, outcome.ForJob}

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
	var d delay
	var waitsFor string
	for {
		select {
		case e, more := <-previews:
			if !more {
				return progress, failed
			}
			if e.Kind == preview.Waiting {
				waitsFor = e.Text
			} else {
				d, waitsFor = delay{}, ""
			}
			showAll(e)
		case <-looks.C:
			if note := h.streamNote(ctx, ref, &d, waitsFor); note != "" {
				reset := preview.Event{Kind: preview.Reset}
				showAll(reset, preview.Event{Kind: preview.Text, Text: note}, reset)
			}
		}
	}
}
