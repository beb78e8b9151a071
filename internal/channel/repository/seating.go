package repository

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/support/texts"
)

// A seating is a seat's place among those that use its repository. A handle that it does not list has left the repository,
// and the seat continues its work.
type seating struct {
	seat, label string
	apology     string // in the role's language

	twins []string // they have the same label: what one has answered or proposed, the seat does not begin
	apart []string // their answers and pull requests are not the seat's concern
}

func seatingOf(c company.Company, seat string, repo events.RepositorySpec) seating {
	s := seating{seat: seat, label: repo.Label}
	for _, role := range c.Roles {
		switch other := repositoryOf(role); {
		case role.Handle == seat:
			s.apology = role.Texts.Get(texts.Failed)
		case other == nil || !forge.Same(*other, repo):
		case strings.EqualFold(other.Label, repo.Label):
			s.twins = append(s.twins, role.Handle)
		default:
			s.apart = append(s.apart, role.Handle)
		}
	}

	return s
}

// begun returns the seating for work that the seat has taken on. It finishes that even if a twin is faster.
func (s seating) begun() seating {
	s.apart = slices.Concat(s.apart, s.twins)
	s.twins = nil

	return s
}

// heeds reports whether what the bot has done under a handle counts for the seat.
func (s seating) heeds(handle string) bool { return handle != "" && !slices.Contains(s.apart, handle) }

// choose returns the branch that has the work of another handle on an issue, or "". A twin's comes first, because the twin
// continues it.
func (s seating) choose(at address, branches []string) (chosen string) {
	for _, branch := range branches {
		switch handle := at.seatOf(branch); {
		case slices.Contains(s.twins, handle):
			return branch
		case chosen == "" && s.heeds(handle):
			chosen = branch
		}
	}

	return chosen
}
