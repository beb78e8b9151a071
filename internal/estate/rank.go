package estate

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

// Change these only if that helps on questions that they were not chosen by; BenchmarkQuality measures that.
const (
	pieceOfPage  = 1000 // bytes
	titleInPage  = 5    // how often a page's title counts
	titleInPiece = 2
	candidates   = 20   // pages whose pieces are looked at
	ofHeadings   = 0.15 // what a match in the headings adds, as a share of its score there
)

// wordIndex finds records by their words. A page is in it twice, whole and in pieces, and both scores count alike: the
// words of a question matter more where they stand together. Headings and shared phrases add to that.
type wordIndex struct {
	whole    textsearch.Index // by records.Key
	pieces   textsearch.Index // by pieceID
	headings textsearch.Index // all those of a page, by records.Key
	pages    map[records.Key]indexedPage
}

type indexedPage struct {
	title   string
	pieces  int
	phrases phrases
}

func pieceID(k records.Key, i int) string { return strconv.Itoa(i) + " " + k.String() }

// keyOf returns the key of a document of whole.
func keyOf(id string) records.Key {
	kind, id, _ := strings.Cut(id, " ")
	return records.Key{Kind: kind, ID: id}
}

func keyOfPiece(id string) records.Key {
	_, id, _ = strings.Cut(id, " ")
	return keyOf(id)
}

// titleOf returns the title in a page's front matter, or the headings that it begins with, or else its first line.
func titleOf(text string) string {
	title, size := records.FrontMatter(text)
	if title != "" {
		return shorten.Bytes(title, maxHeading, "")
	}
	text = text[size:]
	var headings []string
	for line := range strings.Lines(shorten.Bytes(strings.TrimSpace(text), pieceOfPage, "")) {
		line = shorten.Bytes(strings.TrimSpace(line), maxHeading, "")
		if strings.HasPrefix(line, "#") {
			headings = append(headings, line)
		} else if line != "" {
			return cmp.Or(strings.Join(headings, "\n"), line)
		}
	}
	return strings.Join(headings, "\n")
}

// headingsOf returns the title in a page's front matter, and the lines that look like headings.
func headingsOf(text string) string {
	title, size := records.FrontMatter(text)
	headings := []string{title}
	for line := range strings.Lines(text[size:]) {
		if strings.HasPrefix(line, "#") {
			headings = append(headings, line)
		}
	}

	return strings.Join(headings, "\n")
}

// put adds or replaces a record. text is all that it is found by.
func (x *wordIndex) put(r records.Record, text string) {
	k := records.KeyOf(r)
	x.remove(k)
	if k.Kind != events.EstatePage {
		x.whole.Put(textsearch.Document{ID: k.String(), Text: text})
		return
	}
	title := []string{titleOf(r.Text)}
	x.whole.Put(textsearch.Document{ID: k.String(), Text: text, About: slices.Repeat(title, titleInPage)})
	x.headings.Put(textsearch.Document{ID: k.String(), Text: headingsOf(r.Text)})

	pieces := records.Pieces(r.Text, pieceOfPage)
	for i, piece := range pieces {
		x.pieces.Put(textsearch.Document{ID: pieceID(k, i), Text: piece.Lead + piece.Text, About: append(slices.Repeat(title, titleInPiece), namesOf(r))})
	}

	if x.pages == nil {
		x.pages = map[records.Key]indexedPage{}
	}
	x.pages[k] = indexedPage{strings.Clone(title[0]), len(pieces), phrasesOf(r.Text)} // or the title would keep its whole page in memory
}

func (x *wordIndex) remove(k records.Key) {
	x.whole.Remove(k.String())
	x.headings.Remove(k.String())
	for i := range x.pages[k].pieces {
		x.pieces.Remove(pieceID(k, i))
	}
	delete(x.pages, k)
}

// search returns the best of the records that keep accepts. The others do not even count in its statistics.
func (x *wordIndex) search(query string, meaning textsearch.Vector, limit int, keep func(records.Key) bool) []textsearch.Hit {
	hits := x.whole.SearchWith(query, meaning, max(limit, candidates), func(id string) bool { return keep(keyOf(id)) })

	var pages []*textsearch.Hit
	for i, h := range hits {
		if keyOf(h.ID).Kind == events.EstatePage {
			pages = append(pages, &hits[i])
		}
	}
	if len(pages) > 0 && len(meaning.Values) == 0 { // pieces have no vectors, so a page that only its meaning has found would lose
		x.rescore(query, pages, 10*len(hits), keep)
		slices.SortStableFunc(hits, func(a, b textsearch.Hit) int { return cmp.Compare(b.Score, a.Score) })
	}

	return hits[:min(len(hits), limit)]
}

// rescore takes a closer look at the pages that a query has found, which come best first. It reads so many hits of the other
// indexes as depth says.
func (x *wordIndex) rescore(query string, pages []*textsearch.Hit, depth int, keep func(records.Key) bool) {
	pieces := x.pieces.Search(query, depth, func(id string) bool { return keep(keyOfPiece(id)) })
	byPiece := map[records.Key]float64{} // as a share of the best piece of all, since the two indexes have scales of their own
	for _, piece := range slices.Backward(pieces) {
		byPiece[keyOfPiece(piece.ID)] = piece.Score / pieces[0].Score
	}

	byHeadings := map[string]float64{}
	for _, h := range x.headings.Search(query, depth, func(id string) bool { return keep(keyOf(id)) }) {
		byHeadings[h.ID] = h.Score
	}

	ofPages := make([]phrases, len(pages))
	for i, h := range pages {
		ofPages[i] = x.pages[keyOf(h.ID)].phrases
	}
	byPhrases := phrasesOf(query).scores(ofPages)

	top := pages[0].Score
	highest := top
	for i, h := range pages {
		h.Score = (h.Score+top*byPiece[keyOf(h.ID)])/2 + ofHeadings*byHeadings[h.ID] + byPhrases[i]
		highest = max(highest, h.Score)
	}
	for _, h := range pages { // tasks and files get no closer look, so pages must not gain on them
		h.Score *= top / highest
	}
}
