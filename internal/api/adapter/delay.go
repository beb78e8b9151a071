package adapter

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/internal/work/intake"
	"github.com/seat-tenure/tenure/internal/work/outcome"
	"github.com/seat-tenure/tenure/internal/work/preview"
	"github.com/seat-tenure/tenure/projections"
)

// lastLook is the end of a wait, in which the seat's holder is asked what the work waits for.
const lastLook = 3 * time.Second

// delays words what work waits for.
var delays = map[string]string{
	preview.ForCap:   " It waits because the seat has reached a budget or a rate limit.",
	preview.ForQueue: " It waits for a turn: the seat is busy, paused or on no node, or an attempt has failed and will be repeated.",
}

// await is API.Wait, and also returns what the work waited for last, or "". Only previews tell that. They cost the holder
// something, so a caller who wants none gets them only if the wait is about to run out.
func await(ctx context.Context, api API, ref intake.Ref, wait time.Duration, show func(preview.Event) error) (c projections.Completion, found bool, waitsFor string, err error) {
	if show == nil && wait > lastLook {
		if c, found, err = api.Wait(ctx, ref, wait-lastLook, nil); found || err != nil {
			return c, found, "", err
		}
		wait = lastLook
	}
	c, found, err = api.Wait(ctx, ref, wait, func(e preview.Event) error {
		if waitsFor = ""; e.Kind == preview.Waiting {
			waitsFor = e.Text
		}
		if show == nil {
			return nil
		}
		return show(e)
	})
	return c, found, waitsFor, err
}

// Explained adds to the progress of unfinished work what it waits for. That costs reads, so call it only for what a caller
// is about to be told.
func Explained(ctx context.Context, api API, handle, id string, p Progress) Progress {
	if p.State != outcome.Working && p.State != outcome.Waiting {
		return p
	}

	p.Wait = api.WaitOf(ctx, intake.Ref{Handle: handle, ID: id, Follow: true})
	switch {
	case p.Wait == nil, p.Wait.For == outcome.ForUnknown, p.Wait.For == outcome.ForTurn:
	case p.Wait.For == outcome.ForQueue: // p.Text may know more: a holder of an older release tells of a cap only in previews
	case p.State == outcome.Working:
		p.Text = "The work has not ended yet. " + p.Wait.Text + " There is no need to send it again."
	case p.Wait.Until != nil:
		p.Text += " The wait ends by " + p.Wait.Until.Format(time.RFC3339) + "."
	}

	return p
}
