package records

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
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

// MaxEarlier is how many bytes of a conversation's earlier turns its passages are chosen by.
const MaxEarlier = 16 << 10

// An Exchange has the words of an earlier turn.
type Exchange struct {
	Asked    string `json:"asked,omitempty"`
	Answered string `json:"answered,omitempty"`
}

// Size is what the turn counts towards MaxEarlier. It includes two line breaks, so that empty turns are bounded too.
func (x Exchange) Size() int { return len(x.Asked) + len(x.Answered) + 2 }

// maxSmallFolder is how many pages a small folder may have. However short a page is, its passage costs a dozen tokens.
const maxSmallFolder = 300

// SmallFolder returns the paths of all pages with text under some prefixes. It returns nil if they are too many, or if either
// their texts or their paths have more than room bytes. It stops there, so a large folder costs no more than a small one.
func (c *Catalog) SmallFolder(prefixes []string, room int) (paths []string) {
	var texts, names int
	for i, prefix := range prefixes {
		for _, e := range c.paths.after(Record{ID: prefix}) {
			if !strings.HasPrefix(e.ID, prefix) {
				break
			}

			hasText := e.Kind == events.EstatePage && e.textSize > 0
			if !hasText || !Under(prefixes[i:i+1], e.ID) || Under(prefixes[:i], e.ID) {
				continue
			}

			texts += int(e.textSize)
			names += len(e.ID)
			if max(texts, names) > room || len(paths) == maxSmallFolder {
				return nil
			}
			paths = append(paths, e.ID)
		}
	}

	return paths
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
	return errcode.New(errcode.UnknownRecord, "%s is not among your documents, which are under %s", q.Key(), strings.Join(q.Within, ", "))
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
		return errcode.New(errcode.ReadOnly, "%s is among the documents of %s, which only people change; tell a person what is wrong", q.Key(), s.Reader)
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
