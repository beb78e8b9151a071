package records

import (
	"regexp"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/refusal"
)

// MaxMailQuery is how many bytes of a turn's mail its passages are chosen by.
const MaxMailQuery = 8 << 10

const maxDocumentName = 1 << 10

// Origin says from which document a sync has made a page.
type Origin = events.PageOrigin

// A Passage is a page, or the part of one that matches a turn's mail best.
type Passage struct {
	Path    string `json:"path"`
	Version int    `json:"version"`
	Text    string `json:"text"`
	Partial bool   `json:"partial,omitempty"` // the page has more
}

var (
	frontMatter = regexp.MustCompile(`(?s)^---\r?\n\w[\w-]*:.*?\n---\r?\n`)
	titleKey    = regexp.MustCompile(`(?m)^title:[ \t]*([^>|\s].*)`)
)

// FrontMatter returns the title in the block of YAML that site generators put before a page, and the size of that block.
func FrontMatter(text string) (title string, size int) {
	block := frontMatter.FindString(text)
	if found := titleKey.FindStringSubmatch(block); found != nil {
		title = strings.Trim(found[1], " \t\r\"'")
	}
	return title, len(block)
}

// ParsePrefix reads the name of a folder of pages, or of one page, as people write it: help/, /help or help/*.
func ParsePrefix(text string) (string, error) {
	prefix := strings.TrimPrefix(strings.TrimPrefix(strings.TrimSpace(text), "./"), "/")
	if folder, all := strings.CutSuffix(strings.TrimRight(prefix, "*"), "/"); all {
		return folder + "/", ValidatePath(folder)
	}
	return prefix, ValidatePath(prefix)
}

// Under reports whether a path is one of the prefixes, or lies below one. So help does not cover helpdesk/keys.md.
func Under(prefixes []string, path string) bool {
	return slices.ContainsFunc(prefixes, func(prefix string) bool {
		rest, ok := strings.CutPrefix(path, prefix)
		return ok && (rest == "" || rest[0] == '/' || strings.HasSuffix(prefix, "/"))
	})
}

// Reaches reports whether the request may see a record.
func (q Request) Reaches(k Key) bool {
	return q.Within == nil || k.Kind != events.EstateTask && Under(q.Within, k.ID)
}

// OutsideDocuments returns the refusal for a path that a seat with documents may not read. It is the same whether or not
// the path exists.
func OutsideDocuments(q Request) error {
	return refusal.New(refusal.UnknownRecord, "%s is not among your documents, which are under %s", q.Key(), strings.Join(q.Within, ", "))
}

func (q Request) validateOrigin() error {
	switch o := q.Origin; {
	case !q.Synced || q.Method != Put:
		return nil
	case !strings.HasSuffix(o.To, "/") || !Under([]string{o.To}, q.ID):
		return Invalid("to", "%.200q must end with a slash, and the path must begin with it", o.To)
	case o.Document == "" || len(o.Document) > maxDocumentName:
		return Invalid("document", "must be 1 to %d bytes", maxDocumentName)
	case len(o.Stamp) > maxTitle:
		return Invalid("stamp", "has %d bytes, and the limit is %d", len(o.Stamp), maxTitle)
	}
	return nil
}

// checkDocuments keeps seats from changing what customers are answered from: a stranger could talk one into it.
func checkDocuments(q Request, s Situation) error {
	if s.Reader != "" && !strings.HasPrefix(q.By, ByPerson("")) {
		return refusal.New(refusal.ReadOnly, "%s is among the documents of %s, which only people change; tell a person what is wrong", q.Key(), s.Reader)
	}
	return nil
}

// originAfter returns the origin of a page after a write. An edit keeps it, so that the next sync can tell.
func originAfter(r Record, q Request) Origin {
	if !q.Synced {
		return r.Origin
	}
	q.Origin.Digest = events.Digest(string(*q.Text))
	return q.Origin
}

// checkRemoval allows a sync to delete only what a sync has made, and only the version that it has seen.
func checkRemoval(r Record, q Request) error {
	switch {
	case !q.Synced:
	case r.Origin == (Origin{}):
		return Invalid("path", "%s does not come from a document; an admin can delete it with tenure page rm", KeyOf(r))
	case q.Version != r.Version:
		return stale(r)
	}
	return nil
}
