package repository

import (
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/forge"
)

// A seating is a seat's place among those of the company that use its repository.
type seating struct {
	seat, label  string
	mention      bool              // a comment instructs only if it mentions the bot
	mentionUntil time.Time         // so does one from before this time; only the reading of mail sets it
	colleagues   map[string]string // their labels, by handle
}

func seatingOf(c company.Company, seat string, repo events.RepositorySpec) seating {
	s := seating{seat: seat, label: repo.Label, mention: repo.Mention, colleagues: map[string]string{}}
	for _, role := range c.Roles {
		if other := repositoryOf(role); other != nil && role.Handle != seat && forge.Same(*other, repo) {
			s.colleagues[role.Handle] = other.Label
		}
	}

	return s
}

func (s seating) isColleague(handle string) bool { return s.colleagues[handle] != "" }

// mayShareLabel reports whether another handle may have worked for the seat's label.
func (s seating) mayShareLabel(handle string) bool {
	return handle != "" && handle != s.seat && (!s.isColleague(handle) || strings.EqualFold(s.colleagues[handle], s.label))
}

func (s seating) hasLabel(m marker) bool { return m.label == labelDigest(s.label) }

// continues reports whether the seat carries on the work of a reply. A colleague carries on its own.
func (s seating) continues(m marker) bool { return s.hasLabel(m) && !s.isColleague(m.seat) }

// weigh decides what another handle's pull request, which has these replies, means for a seat that has none of its own.
// It may be the live work of another fleet, so only its newest reply with a label can hand it over.
func (t *thread) weigh(handle string, pull forge.Pull, replies []note) {
	var newest marker
	for _, r := range replies {
		if r.label != "" {
			newest = r.marker
		}
	}

	colleague := t.isColleague(handle)
	underWay := colleague && len(replies) == 0
	switch {
	case t.continues(newest) && !colleague && t.pull.State != forge.Open:
		t.branch = t.address.branch(handle)
		t.pull = pull
	case newest.label == "" && !underWay && !pull.Created.Before(t.labelling.At):
		t.doubtful = pull.Number
	}
}
