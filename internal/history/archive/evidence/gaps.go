package evidence

import (
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/history/archive"
)

// A Gap is a time whose calls an archive may lack: archiving was off, a restore lost it, or the archive ends before it.
type Gap struct {
	Since time.Time  `json:"since"`
	Until *time.Time `json:"until"` // nil: it has no end
}

func (g Gap) String() string {
	since := "from " + g.Since.UTC().Format(time.RFC3339)
	if g.Until == nil {
		return since + " on"
	}
	return since + " to " + g.Until.UTC().Format(time.RFC3339)
}

// coverage collects the times in which calls were archived. Each chapter adds its own, so they may overlap.
type coverage struct {
	spans   []span
	on      bool      // the last span is still growing
	founded time.Time // of the first revision, before which no call was possible
}

type span struct{ from, to time.Time }

func (c *coverage) add(subjects events.Subjects, s *archive.Segment) {
	if s.Number == 1 {
		c.on = false
	}
	if s.AfterDamage { // the missing events may have turned archiving off
		return
	}

	for _, m := range s.Messages {
		kind := m.Header.Get(events.HeaderType)
		if kind == events.NameStreamMarked && m.Header.Get(events.HeaderActor) == events.RestoreActor {
			c.turn(c.on, m.At) // this chapter knows nothing of the time since its previous event
		}
		c.extend(m.At)
		if kind == "company-applied" {
			c.turn(archives(subjects, m), m.At)
		}
	}
	c.extend(s.Time)
}

// turn ends the growing span, and begins another if archiving is on.
func (c *coverage) turn(on bool, at time.Time) {
	c.on = on
	if on {
		c.spans = append(c.spans, span{at, at})
	}
	if c.founded.IsZero() {
		c.founded = at
	}
}

func (c *coverage) extend(to time.Time) {
	if c.on {
		c.spans[len(c.spans)-1].to = to
	}
}

// archives reports whether a revision is known to have the archive on.
func archives(subjects events.Subjects, m events.Message) bool {
	rec, err := events.Decode(subjects, m)
	applied, is := rec.Event.(events.CompanyApplied)
	if err != nil || !is {
		return false
	}
	company, err := roster.Read(applied)
	return err == nil && company.Archive != nil
}

// gaps returns the parts of a period that no span covers. Either bound may be nil.
func (c *coverage) gaps(since, until *time.Time) []Gap {
	gaps := []Gap{}
	next := c.founded // everything before it is dealt with
	if since != nil {
		next = *since
	}

	slices.SortFunc(c.spans, func(a, b span) int { return a.from.Compare(b.from) })
	for _, s := range c.spans {
		if until != nil && !s.from.Before(*until) {
			break
		}
		if s.from.After(next) {
			gaps = append(gaps, Gap{next, &s.from})
		}
		if s.to.After(next) {
			next = s.to
		}
	}
	if until == nil || next.Before(*until) {
		gaps = append(gaps, Gap{next, until})
	}

	return gaps
}
