package estate

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

const (
	excerptRunes = 240
	excerptLead  = 60  // bytes before the match
	excerptRow   = 400 // bytes
)

// passageOf returns a short page whole. Of a longer one it returns the title, and the pieces that match the query and the
// earlier turns best, in their order.
func passageOf(text, query string, earlier ...records.Exchange) string {
	if len(text) <= maxPassage {
		return text
	}

	pieces := records.Pieces(text, pieceOfPage)
	chosen := fitting(pieces, wantedPieces(pieces, query, earlier))

	var b strings.Builder
	if !chosen[0] {
		b.WriteString(titleOf(text) + "\n")
	}
	for i, piece := range pieces {
		switch follows := i == 0 || chosen[i-1]; {
		case chosen[i] && follows:
			b.WriteString(piece.Text)
		case chosen[i]:
			b.WriteString(piece.Lead + piece.Text)
		case follows:
			b.WriteString("[" + shorten.Ellipsis + "]\n")
		}
	}

	return b.String()
}

// wantedPieces returns numbers of pieces, the most wanted first. After those that match comes what follows the best one.
func wantedPieces(pieces []records.Piece, query string, earlier []records.Exchange) (wanted []int) {
	var index textsearch.Index
	for i, piece := range pieces {
		index.Put(textsearch.Document{ID: strconv.Itoa(i), Text: piece.Lead + piece.Text})
	}

	hits := index.Search(query, len(pieces), nil)
	var subject []textsearch.Hit
	for _, x := range slices.Backward(earlier) {
		found := index.Search(x.Asked, len(pieces), nil)
		if singlesOut(found, len(pieces)) {
			subject = slices.Concat(found[:1], index.Search(textOf(earlier), 1, nil))
			break
		}
	}

	for _, hit := range slices.Insert(hits, min(1, len(hits)), subject...) {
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

	return wanted
}

// singlesOut reports whether the best of so many pieces scores twice as much as the median. The name of a row does that,
// and the name of a column does not.
func singlesOut(hits []textsearch.Hit, pieces int) bool {
	return len(hits) > 0 && (len(hits) <= pieces/2 || hits[0].Score > 2*hits[pieces/2].Score)
}

// fitting chooses those of the wanted pieces that fit into a passage. A Lead takes room only after a gap.
func fitting(pieces []records.Piece, wanted []int) (chosen []bool) {
	chosen = make([]bool, len(pieces))
	room := maxPassage

	for _, i := range wanted {
		size := len(pieces[i].Text)
		if i > 0 && !chosen[i-1] {
			size += len(pieces[i].Lead)
		}
		if i+1 < len(pieces) && chosen[i+1] {
			size -= len(pieces[i+1].Lead)
		}

		if !chosen[i] && size <= room {
			chosen[i] = true
			room -= size
		}
	}

	return chosen
}

// excerpt returns one line of text, around the first of the words that occurs in it. A row comes with its table's header.
func excerpt(text string, words []string) string {
	at, end := firstOf(text, words)
	start := 0
	if end > excerptRunes {
		start = at - len(shorten.LastBytes(text[:at], excerptLead))
	}

	for _, t := range records.Tables(text) {
		switch {
		case t.Rows <= at && at < t.End:
			from, to := t.RowAt(text, at)
			names, _, _ := strings.Cut(t.Header(text), "\n")

			return records.Abridge(names, excerptRow) + " " + shorten.Ellipsis + " " + records.Abridge(text[from:to], excerptRow)
		case t.Head < start && at < t.Rows:
			start = t.Head
		case t.Head < start && start < t.End: // the last cells would stand there without their names
			start = t.End
		}
	}

	line := strings.Join(strings.Fields(text[start:]), " ")
	if start > 0 {
		line = shorten.Ellipsis + line
	}

	return shorten.Runes(line, excerptRunes, shorten.Ellipsis)
}

// firstOf returns the bounds of the first of the words that occurs in a text, or zeros.
func firstOf(text string, words []string) (start, end int) {
	for _, word := range words[:min(len(words), 3)] {
		pattern, err := regexp.Compile("(?i)" + regexp.QuoteMeta(word))
		if err != nil {
			continue
		}
		if at := pattern.FindStringIndex(text); at != nil {
			return at[0], at[1]
		}
	}

	return 0, 0
}
