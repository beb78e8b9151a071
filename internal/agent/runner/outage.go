package runner

import (
	"errors"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

// outageRecheck is how often a seat asks whether the outage of its service is over.
const outageRecheck = 250 * time.Millisecond

// maxOutageWhy keeps the cause of an outage so short that a cursor stores it whole, in bytes.
const maxOutageWhy = 800

const outagePrefix = "the service cannot be reached, and mail waits for it: "

// OutageWait returns the wait of a seat whose service cannot be reached because of err.
func OutageWait(err error) *WaitError {
	why := outagePrefix
	if e, is := errors.AsType[*health.Error](err); is && e.Status == health.NotReached { // see OutageKind
		why += "no connection: "
	}
	why += events.Shorten(err.Error(), maxOutageWhy)

	return &WaitError{Until: time.Now().Add(outageRecheck), Why: why, Harmless: true}
}

// OutageKind returns the first clause of an outage's cause. The rest can differ at each probe, as a local port or the time does.
func OutageKind(why string) string {
	kind, _, _ := strings.Cut(strings.TrimPrefix(why, outagePrefix), ": ")
	return kind
}
