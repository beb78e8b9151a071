package archiver

import (
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/archive"
)

// idleEvery is how often a fleet without news writes a segment, which shows that nothing happened.
const idleEvery = time.Hour

// state is what the event log says about the archive. Positions are those of FLEET.
type state struct {
	setting
	seal     events.ArchiveSealed // the newest
	sealedAt uint64               // its position; 0 if there is none
	calls    bool                 // FLEET has calls, sealed or not
	restored bool                 // the log was restored after the seal
}

// setting says whether the company has an archive.
type setting struct {
	on         bool
	switchedAt uint64 // the position of the revision that last turned it on or off; 0 if it was never on
}

type step int

const (
	rest step = iota
	openChapter
	extendChapter
)

func (s state) next() step {
	turnedOn := s.on && s.sealedAt < s.switchedAt
	switch {
	case !s.on && !s.calls && s.hasSwitch():
		return rest
	case s.sealedAt == 0, s.restored, turnedOn:
		return openChapter
	default:
		return extendChapter
	}
}

// hasSwitch reports whether the chapter has the revision that last turned the archive on or off.
func (s state) hasSwitch() bool { return s.seal.Through >= s.switchedAt }

// previous returns the head that the next segment follows. The seal that opens a chapter has another chapter's.
func (s state) previous() string {
	if s.seal.Number == 0 {
		return ""
	}
	return s.seal.Head
}

// due reports whether the news is worth a segment now.
func (s state) due(n news, subjects events.Subjects) bool {
	notSeal := func(m events.Message) bool { return m.Subject != subjects.Archive() }
	if slices.ContainsFunc(n.messages, notSeal) {
		return true
	}
	// A seal from the future was written by a wrong clock, and must not silence the archive until then.
	return len(n.messages) > 0 && n.through.Sub(s.seal.Time).Abs() >= idleEvery
}

// adopts reports whether a segment that is already in the store continues this log's chapter. stored is what FLEET has
// at the position of its last event, or the zero Message. A copy of the fleet has other events at the same positions.
func (s state) adopts(found *archive.Segment, stored events.Message) bool {
	last := found.Last()
	sameEvent := stored.Seq == last.Seq && stored.Header.Get(events.HeaderID) == last.Header.Get(events.HeaderID)
	return sameEvent && found.Continues(s.previous(), s.seal.Through) == nil
}

// opening returns the seal that opens a chapter. Its name sorts after the last chapter's, whatever the clock says.
func (s state) opening(now time.Time, suffix string) events.ArchiveSealed {
	const layout = "20060102T150405Z"

	stamp, _, _ := strings.Cut(s.seal.Chapter, "-")
	if before, err := time.Parse(layout, stamp); err == nil && now.Before(before.Add(time.Second)) {
		now = before.Add(time.Second)
	}
	return events.ArchiveSealed{Chapter: now.UTC().Format(layout) + "-" + suffix, Head: s.seal.Head, Time: s.seal.Time}
}
