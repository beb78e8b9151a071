package blob

import (
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// A Selection names groups among the messages of a backup, where there is no Store to remove them from.
type Selection map[[4]string]bool

const anyScope = "*"

// Add selects what Store.Remove deletes.
func (s Selection) Add(g Group) {
	s[[4]string{string(g.Kind), g.Seat, token(g.Scope), token(g.ID)}] = true
}

// AddID selects what Store.RemoveID deletes.
func (s Selection) AddID(kind Kind, seat, id string) {
	s[[4]string{string(kind), seat, anyScope, token(id)}] = true
}

// Has reports whether a subject belongs to a selected group.
func (s Selection) Has(subjects events.Subjects, subject string) bool {
	rest, ok := strings.CutPrefix(subject, rootOf(subjects))
	t := strings.Split(rest, ".")
	return ok && len(t) > 4 && (s[[4]string(t)] || s[[4]string{t[0], t[1], anyScope, t[3]}])
}

func rootOf(s events.Subjects) string { return s.Prefix() + ".blobs." }
