package textsearch

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Limits on the work of one query.
const (
	maxWords   = 2048 // distinct ones
	maxRepeats = 8    // sentences in which one word counts
)

// query is a question or a whole mail.
type query struct {
	words     []*word // distinct
	sentences []sentence
}

type sentence struct {
	words []*word
	asks  bool
}

// word is a word of a query.
type word struct {
	text      string // as it was written
	stem      string
	repeats   int
	prior     float64
	weight    float64 // prior times rarity
	frequency int     // documents that have it
	gains     []gain  // of the documents that match it
}

// parse leaves out function words, unless the query is one such word, like the name Will.
func (x *Index) parse(text string) query {
	text = normalize(text)
	if q := x.parseWithout(text, functionWords); len(q.words) > 0 || len(split(text)) > 1 {
		return q
	}
	return x.parseWithout(text, nil)
}

func (x *Index) parseWithout(text string, skip map[string]bool) (q query) {
	seen := map[string]*word{}
	for text != "" {
		end, asks := sentenceEnd(text)
		s := sentence{asks: asks}
		for i, written := range split(text[:end]) {
			first, size := utf8.DecodeRuneInString(written)
			name := i > 0 && unicode.IsUpper(first) && len(written) > size && !strings.ContainsAny(written, "'’")
			function := skip[plain(written)]
			if function && !name { // May, Will and IT count
				continue
			}
			stem := x.stem(written)
			w := seen[stem]
			if w == nil && len(q.words) < maxWords {
				w = &word{text: written, stem: stem, prior: prior(written, stem, name && !function)}
				seen[stem], q.words = w, append(q.words, w)
			}
			if w != nil && w.repeats < maxRepeats && !slices.Contains(s.words, w) {
				w.repeats++
				s.words = append(s.words, w)
			}
		}
		if text = text[end:]; len(s.words) > 0 {
			q.sentences = append(q.sentences, s)
		}
	}
	return q
}

// prior estimates how much a word says. A small memory is too little text for rarity alone to tell.
func prior(written, stem string, name bool) float64 {
	p := 1.0
	if lightWords()[stem] {
		p = ofLight
	}
	switch first, _ := utf8.DecodeRuneInString(written); {
	case name:
		p *= ofName
	case utf8.RuneCountInString(written) <= 3 && unicode.IsLetter(first) && !unicode.IsUpper(first) && !unspaced(first):
		p *= ofShort
	}
	return p
}

// sentenceEnd returns where the first sentence or line ends, and whether it is a question.
func sentenceEnd(text string) (end int, asks bool) {
	for i, r := range text {
		end = i + utf8.RuneLen(r)
		if r == '\n' || unicode.Is(unicode.Sentence_Terminal, r) && (r != '.' || strings.HasPrefix(text[end:], " ")) {
			return end, r == '?' || r == '؟'
		}
	}
	return len(text), false
}
