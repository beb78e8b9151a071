package documents

import (
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
)

// Stored is what the estate has under the prefix of a sync.
type Stored struct {
	prefix     string
	byPath     map[string]records.Path
	byDocument map[string][]records.Path // the pages that syncs to this very prefix have made
}

// NewStored indexes the pages under a prefix.
func NewStored(prefix string, pages []records.Path) Stored {
	s := Stored{prefix: prefix, byPath: map[string]records.Path{}, byDocument: map[string][]records.Path{}}
	for _, p := range pages {
		s.byPath[p.Path] = p
		if s.made(p) {
			s.byDocument[p.Origin.Document] = append(s.byDocument[p.Origin.Document], p)
		}
	}
	return s
}

// made is false for a page that a person has written, and for one of another folder that is synced to help/de/ where
// this one is to help/.
func (s Stored) made(p records.Path) bool { return p.Origin != nil && p.Origin.To == s.prefix }

func edited(p records.Path) bool { return p.Origin.Digest != *p.Digest }

// stampOf identifies a file together with all pages that it makes, which are given by path and digest. Each page that is
// written gets that stamp. So the stamp of any one proves that all are current, and the others need no new version.
func stampOf(file string, pages map[string]string) string {
	parts := []string{conversion, file}
	for _, path := range slices.Sorted(maps.Keys(pages)) {
		parts = append(parts, path, pages[path])
	}
	return events.DigestAll(parts...)
}

func isCurrent(file string, stored []records.Path) bool {
	digests := map[string]string{}
	for _, p := range stored {
		digests[p.Path] = p.Origin.Digest
	}
	stamp := stampOf(file, digests)
	return !slices.ContainsFunc(stored, edited) && slices.ContainsFunc(stored, func(p records.Path) bool { return p.Origin.Stamp == stamp })
}

// An Action is what a sync does about a page or a document.
type Action string

// The actions, as the command prints them.
const (
	Created   Action = "created"
	Updated   Action = "updated"
	Deleted   Action = "deleted"
	Unchanged Action = "unchanged"
	Skipped   Action = "skipped"
	Failed    Action = "failed"
)

// Actions lists them.
var Actions = []Action{Created, Updated, Deleted, Unchanged, Skipped, Failed}

// A Change is one entry of a plan.
type Change struct {
	Action   Action `json:"action"`
	Path     string `json:"path,omitempty"` // "" if it is about a whole document
	Document string `json:"document"`
	Why      string `json:"why,omitempty"` // it is skipped, or has failed

	// What a write needs.
	Version int    `json:"-"`
	Text    string `json:"-"`
	Stamp   string `json:"-"`
}

// Options say what a sync may destroy.
type Options struct {
	Force  bool // edits of people
	Delete bool // the pages of documents that are gone
}

// Plan returns what makes the stored pages follow the documents. Deletions come last. A document that could not be read,
// or is a scan, keeps its pages.
func Plan(all []Document, stored Stored, o Options) []Change {
	var changes, deletions []Change
	wanted, present := map[string]bool{}, map[string]Document{}
	for _, d := range all {
		present[d.key()] = d
		switch {
		case d.Err != nil:
			changes = append(changes, Change{Action: Failed, Document: d.key(), Why: d.Err.Error()})
		case d.Skipped != "":
			changes = append(changes, Change{Action: Skipped, Document: d.key(), Why: d.Skipped})
		}
		if d.Current {
			for _, p := range stored.byDocument[d.key()] {
				changes = append(changes, Change{Action: Unchanged, Path: p.Path, Document: d.key()})
			}
		}
		changes = append(changes, planPages(d, stored, o)...)
		for _, p := range d.Pages {
			wanted[p.Path] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(stored.byDocument)) {
		d, there := present[name]
		if there && d.Pages == nil {
			continue
		}
		for _, p := range stored.byDocument[name] {
			if !wanted[p.Path] {
				deletions = append(deletions, planObsolete(p, d, there, o))
			}
		}
	}
	changes = append(changes, deletions...)
	HoldBack(changes)
	return changes
}

// HoldBack skips the deletions of each document of which a write is skipped: their text may have moved to that page.
func HoldBack(changes []Change) {
	incomplete := map[string]bool{}
	for i, c := range changes {
		if c.Action == Skipped && c.Text != "" {
			incomplete[c.Document] = true
		} else if c.Action == Deleted && incomplete[c.Document] {
			changes[i].Action, changes[i].Why = Skipped, "the page is obsolete, but stays until the other pages of its document are current"
		}
	}
}

// planPages plans for the pages that a document makes. If a PDF has changed and its text has not, one page is written all
// the same, for its stamp. Otherwise each later sync would have to read that PDF, which is slow.
func planPages(d Document, stored Stored, o Options) (changes []Change) {
	for _, p := range d.Pages {
		changes = append(changes, planPage(d, p, stored, o))
	}
	stamped := slices.ContainsFunc(stored.byDocument[d.key()], func(p records.Path) bool { return p.Origin.Stamp == d.Stamp })
	unchanged := len(changes) > 0 && !slices.ContainsFunc(changes, func(c Change) bool { return c.Action != Unchanged })
	if formatOf(d.Name).isSlow() && unchanged && !stamped && stored.made(stored.byPath[changes[0].Path]) {
		changes[0].Action = Updated
	}
	return changes
}

func planPage(d Document, p Page, stored Stored, o Options) Change {
	old, exists := stored.byPath[p.Path]
	c := Change{Action: Updated, Path: p.Path, Document: d.key(), Version: old.Version, Text: p.Text, Stamp: d.Stamp}
	if !exists {
		c.Action = Created
		return c
	}
	same := *old.Digest == events.Digest(p.Text)
	switch {
	case same && stored.made(old) && !edited(old) && old.Origin.Document == d.key():
		c.Action = Unchanged
	case same && old.Origin != nil && !stored.made(old) && !o.Force: // the syncs of a folder and of its subfolder would take it from each other
		c.Action = Unchanged
	case same || o.Force: // with the same text, the write only says where the page comes from
	case !stored.made(old):
		c.Action, c.Why = Skipped, "the page was written by hand, or synced to another prefix; --force replaces it"
	case edited(old):
		c.Action, c.Why = Skipped, "the page was edited since the last sync; once the document has that edit, --force replaces all edited pages"
	}
	return c
}

// planObsolete plans for a page that no document makes any more. d is the document that made it, if that is there.
func planObsolete(p records.Path, d Document, hasDocument bool, o Options) Change {
	hasEdit := func(wanted Page) bool { return events.Digest(wanted.Text) == *p.Digest } // the edit has renamed the section
	c := Change{Action: Skipped, Path: p.Path, Document: p.Origin.Document, Version: p.Version}
	switch {
	case !hasDocument && !o.Delete:
		c.Why = "its document is missing; --delete deletes the page"
	case edited(p) && !o.Force && !slices.ContainsFunc(d.Pages, hasEdit):
		c.Why = "the page is obsolete, but was edited since the last sync; --force deletes it"
	default:
		c.Action = Deleted
	}
	return c
}
