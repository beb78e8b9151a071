package estate

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

// What a turn opens with. Sizes are in bytes.
const (
	openingPages = 3
	maxPassage   = 3000 // of one page
	maxHeading   = 200
	maxFolder    = openingPages * maxPassage // that is passed whole

	// The pages of the conversation come on top of those of the mail, so that they never push out a new subject.
	maxPages    = 8
	maxPassages = maxFolder + 2*maxPassage
)

// passagesTimeout bounds how long a customer waits for an estate that does not answer.
const passagesTimeout = 2 * attemptTimeout

// PassagesFor returns, as a JSON list, those of a role's documents that match the data of some mail best, and those that the
// earlier turns are about. It returns nil for a role without documents. The role may come from a draft.
func (s *Service) PassagesFor(ctx context.Context, role company.Role, mail []json.RawMessage, earlier ...records.Exchange) (json.RawMessage, error) {
	if role.Documents == nil {
		return nil, nil
	}
	var texts []string
	for _, data := range mail {
		texts = append(texts, shorten.Bytes(wordsOf(data), records.MaxMailQuery/len(mail), ""))
	}
	query := shorten.Bytes(strings.Join(texts, "\n"), records.MaxMailQuery, "")
	ctx, cancel := context.WithTimeout(ctx, passagesTimeout)
	defer cancel()

	res, err := s.Do(ctx, records.Request{
		Method: records.Passages, Kind: events.EstatePage, Query: query, Within: role.Documents, Limit: new(openingPages),
		Earlier: earlierOf(earlier),
	})
	if err != nil {
		return nil, err
	}
	return plainjson.Marshal(append([]records.Passage{}, res.Passages...))
}

// wordsOf returns what a mail says. A message of a person has that in its subject and text; its other fields, such as the
// quoted thread, would only mislead the search.
func wordsOf(data json.RawMessage) string {
	var value any
	_ = json.Unmarshal(data, &value) // mail without data has no words
	if fields, _ := value.(map[string]any); fields["text"] != nil {
		value = []any{fields["subject"], fields["text"]}
	}
	return strings.Join(appendTexts(nil, value), "\n")
}

func appendTexts(texts []string, value any) []string {
	switch v := value.(type) {
	case string:
		texts = append(texts, v)
	case []any:
		for _, inner := range v {
			texts = appendTexts(texts, inner)
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			texts = appendTexts(texts, v[key])
		}
	}
	return texts
}

func (r *replica) passages(ctx context.Context, q records.Request) (res records.Result, err error) {
	deadline := time.Now().Add(queryTimeout)
	var c choice
	c.hits, res.Semantic, err = r.find(ctx, q)
	if err != nil {
		return res, err
	}

	var meanings map[string]textsearch.Vector
	if res.Semantic && len(q.Earlier) > 0 {
		meanings = r.meaningsOf(ctx, stretchesOf(q.Earlier), deadline)
	}
	c.subject = r.index.subjectPages(q, meanings)
	r.view(func() { c.folder = r.catalog.SmallFolder(q.Within, maxFolder) })

	res.Passages, err = c.passages(q, func(path string) (records.Record, error) {
		w, err := r.stored(records.Key{Kind: events.EstatePage, ID: path})
		return w.Record, err
	})

	return res, err
}

// A choice has the pages that a turn may open with.
type choice struct {
	hits    []textsearch.Hit // of its mail
	subject []string         // paths of the pages that its conversation may be about
	folder  []string         // paths of all of the seat's pages; nil if they are too large to be passed whole
}

// paths returns the pages in the order in which they get room. A small folder is passed whole, unless it has more pages
// than a mail gets anyway, and the search has left no doubt about the right one. A follow-up always leaves some, since
// "how long does that take?" can match any page word for word.
func (c choice) paths(q records.Request) (paths []string) {
	var all []string
	for _, hit := range c.hits {
		all = append(all, keyOf(hit.ID).ID)
	}
	all = append(all, c.subject...)

	isCertain := len(q.Earlier) == 0 && len(c.hits) > 0 && hasEveryWord(c.hits[0], q.Query)
	if len(c.folder) <= openingPages || !isCertain {
		all = append(all, c.folder...)
	}

	for _, path := range all {
		if !slices.Contains(paths, path) {
			paths = append(paths, path)
		}
	}

	return paths
}

// hasEveryWord reports whether a hit matches all words of a query that count in a search. One word alone may match by chance.
func hasEveryWord(hit textsearch.Hit, query string) bool {
	var index textsearch.Index
	index.Put(textsearch.Document{Text: query})
	itself := index.Search(query, 1, nil)
	if hit.Weak || len(itself) == 0 || len(itself[0].Why) < 2 {
		return false
	}

	return !slices.ContainsFunc(itself[0].Why, func(word string) bool { return !slices.Contains(hit.Why, word) })
}

// passages reads the pages, and returns as much of them as a turn has room for.
func (c choice) passages(q records.Request, read func(path string) (records.Record, error)) (all []records.Passage, _ error) {
	room := maxPassages
	for _, path := range c.paths(q) {
		page, err := read(path)
		if err != nil {
			return nil, err
		}

		text := page.Text
		switch {
		case c.folder != nil: // all pages fit uncut
		case len(all) == maxPages:
			return all, nil
		case slices.Contains(c.subject, path):
			text = passageOf(text, q.Query, q.Earlier...)
		default:
			text = passageOf(text, q.Query)
		}

		// The title above a passage does not count, so that there is always room for five.
		if size := min(len(text), maxPassage); records.Exists(page) && size <= room {
			all = append(all, records.Passage{Path: path, Version: page.Version, Text: text, Partial: text != page.Text})
			room -= size
		}
	}

	return all, nil
}
