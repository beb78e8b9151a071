package archive

import (
	"fmt"
	"time"
)

// A Chapter describes a chapter up to its first damage.
type Chapter struct {
	Name      string
	Prefix    string // of the fleet's subjects
	CreatedAt string // of FLEET. It tells fleets apart, and survives a restore
	Head      string // of the last segment
	Segments  uint64
	From      time.Time // when FLEET stored the first event
	Through   time.Time // the time of the last note
	Last      uint64    // the position of the last event

	AfterDamage uint64 // how many later segments were read, and are genuine
}

// A walk follows the segments of a chapter in order. A run of missing or damaged segments is one Damage.
type walk struct {
	Chapter
	damages []*Damage
	inRun   bool // the newest damage has had no genuine segment after it

	// Of the last genuine segment.
	number, position uint64
	head             string
}

// skip takes in a segment that cannot be used. d is nil if it is missing.
func (w *walk) skip(d *Damage) {
	if w.inRun {
		return
	}
	if d == nil || d.Number > w.number+1 {
		d = &Damage{w.Name, w.number + 1, "it is missing"}
	}
	w.damages = append(w.damages, d)
	w.inRun = true
}

// endRun ends a run of unusable segments at that number.
func (w *walk) endRun(last uint64) {
	if !w.inRun {
		return
	}
	if d := w.damages[len(w.damages)-1]; last > d.Number {
		d.Why += fmt.Sprintf("; the segments after it, up to number %d, cannot be used either", last)
	}
	w.inRun = false
}

// add takes in the next genuine segment, and sets its AfterDamage.
func (w *walk) add(s *Segment) {
	if s.Number > w.number+1 {
		w.skip(nil)
	}
	if broken := s.Continues(w.head, w.position); broken != nil && !w.inRun {
		w.damages = append(w.damages, broken)
	}
	w.endRun(s.Number - 1)

	w.number = s.Number
	w.position = s.Last().Seq
	w.head = s.Head
	if len(w.damages) > 0 {
		s.AfterDamage = true
		w.AfterDamage++
		return
	}

	if w.Segments == 0 {
		w.Prefix = s.Header.Prefix
		w.CreatedAt = s.Header.Streams[0].CreatedAt
		w.From = s.Messages[0].At
	}
	w.Head = s.Head
	w.Segments = s.Number
	w.Through = s.Time
	w.Last = w.position
}
