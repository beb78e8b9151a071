package estate

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/estate/records"
	"github.com/seat-tenure/tenure/internal/support/plainjson"
	"github.com/seat-tenure/tenure/internal/support/shorten"
	"github.com/seat-tenure/tenure/recall"
)

// What a turn opens with. Sizes are in bytes.
const (
	openingPages = 3
	maxPassage   = 3000 // of one page
	maxHeading   = 200
)

// passagesTimeout bounds how long a customer waits for an estate that does not answer.
const passagesTimeout = 2 * attemptTimeout

// Passages returns, as a JSON list, those of a seat's documents that match the data of some mail best. It returns nil for
// a seat without documents.
func (s *Service) Passages(ctx context.Context, handle string, mail []json.RawMessage) (json.RawMessage, error) {
	role, _ := s.Company().Role(handle)
	return s.PassagesFor(ctx, role, mail)
}

// PassagesFor is Passages for a role that may come from a draft.
func (s *Service) PassagesFor(ctx context.Context, role company.Role, mail []json.RawMessage) (json.RawMessage, error) {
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
	res, err := s.Do(ctx, records.Request{Method: records.Passages, Kind: events.EstatePage, Query: query, Within: role.Documents, Limit: new(openingPages)})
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
	res.Semantic, err = r.find(ctx, q, func(page records.Record, _ recall.Hit) {
		res.Passages = append(res.Passages, records.Passage{
			Path: page.ID, Version: page.Version, Text: passageOf(page.Text, q.Query), Partial: len(page.Text) > maxPassage,
		})
	})
	return res, err
}

// passageOf returns a short page whole. Of a longer one it returns the title, and the
// pieces that match the query best, in their order. Room that is left goes to what follows the best one.
func passageOf(text, query string) string {
	if len(text) <= maxPassage {
		return text
	}
	pieces := shorten.Pieces(text, pieceOfPage)
	var index recall.Index
	for i, piece := range pieces {
		index.Put(recall.Document{ID: strconv.Itoa(i), Text: piece})
	}
	var wanted []int
	for _, hit := range index.Search(query, len(pieces), nil) {
		i, _ := strconv.Atoi(hit.ID)
		wanted = append(wanted, i)
	}
	best := 0
	if len(wanted) > 0 {
		best = wanted[0]
	}
	for i := best; i < len(pieces); i++ {
		wanted = append(wanted, i)
	}
	chosen, room := make([]bool, len(pieces)), maxPassage
	for _, i := range wanted {
		if !chosen[i] && len(pieces[i]) <= room {
			chosen[i], room = true, room-len(pieces[i])
		}
	}
	var b strings.Builder
	if !chosen[0] {
		b.WriteString(titleOf(text) + "\n")
	}
	for i, piece := range pieces {
		if chosen[i] {
			b.WriteString(piece)
		} else if i == 0 || chosen[i-1] {
			b.WriteString("[" + shorten.Ellipsis + "]\n")
		}
	}
	return b.String()
}
