package seat

import (
	"context"
	"fmt"
	"runtime/debug"
	"slices"

	"github.com/seat-tenure/tenure/internal/fleet/component"
)

// preload has a batch prepared that is larger than what comes up at once. discard is nil if nothing was.
func (h *Host) preload(ctx context.Context, batch []*acquisition) (discard func()) {
	batch = slices.DeleteFunc(batch, func(a *acquisition) bool { return a.asleep })
	if h.deps.Preload == nil || len(batch) <= maxSetUps || h.tooLate(ctx) {
		return nil
	}
	defer h.deps.Watchdog.Working("preloading seats", setUpTimeout)()
	if err := recovered("preload", func() error { discard = h.deps.Preload(ctx, tenuresOf(batch)); return nil }); err != nil {
		h.log.Warn(logSweepFailed, "what", "preload seats", keyErr, err)
	}
	return discard
}

// bringUp brings Parts[from:to] up for s and returns how many are up then. The one that
// failed counts as up: it may have done a part of its work.
func (h *Host) bringUp(ctx context.Context, s component.Held, from, to int) (up int, err error) {
	for i, p := range h.deps.Parts[from:to] {
		if err := recovered(p.Name(), func() error { return p.Up(ctx, s) }); err != nil {
			return from + i + 1, err
		}
	}
	return to, nil
}

// takeDown takes the first up parts down in reverse and returns how many are
// still up.
func (h *Host) takeDown(ctx context.Context, handle string, up int, mode component.Mode) (int, error) {
	for ; up > 0; up-- {
		p := h.deps.Parts[up-1]
		if err := recovered(p.Name(), func() error { return p.Down(ctx, handle, mode) }); err != nil {
			return up, err
		}
	}
	return 0, nil
}

// recovered names the part in its error, and turns its panic into one: a bad part
// must not end the node, whose other seats are healthy.
func recovered(part string, do func() error) (err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("panicked: %v\n%s", r, debug.Stack())
		}
		if err != nil {
			err = fmt.Errorf("%s: %w", part, err)
		}
	}()
	return do()
}
