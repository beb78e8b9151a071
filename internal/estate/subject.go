package estate

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

// How much of a conversation its subject is found by.
const (
	firstTurns  = 2 // the very first is often a greeting
	recentTurns = 3
	singleTurns = 8    // whose messages are also searched one by one
	maxAsked    = 1000 // bytes
	maxAnswered = 500
)

// earlierOf returns the words of a conversation's turns, within records.MaxEarlier. A conversation that is too long for that
// loses turns from its middle. Only the recent turns keep their replies.
func earlierOf(turns []records.Exchange) []records.Exchange {
	var first, last []records.Exchange
	room := records.MaxEarlier

	take := func(i int) records.Exchange {
		x := records.Exchange{Asked: shorten.Bytes(withoutFields(turns[i].Asked), maxAsked, "")}
		if i >= len(turns)-recentTurns {
			x.Answered = shorten.Bytes(withoutFields(turns[i].Answered), maxAnswered, "")
		}
		room -= x.Size()

		return x
	}

	for i := range min(firstTurns, len(turns)) {
		first = append(first, take(i))
	}
	for i := len(turns) - 1; i >= firstTurns; i-- {
		x := take(i)
		if room < 0 {
			break
		}
		last = append(last, x)
	}
	slices.Reverse(last)

	return append(first, last...)
}

// fieldLabel matches what the memory writes before each field of a mail, except before its text.
var fieldLabel = lazy.Regexp(`^[a-z_][\w.\[\]]*: `)

// withoutFields is wordsOf for a mail as the memory keeps it.
func withoutFields(remembered string) string {
	var subject, text, all strings.Builder
	for line := range strings.Lines(remembered) {
		label := fieldLabel.FindString(line)
		all.WriteString(line[len(label):])

		switch label {
		case "":
			text.WriteString(line)
		case "subject: ":
			subject.WriteString(strings.TrimSpace(line[len(label):]) + "\n")
		}
	}

	if text.Len() == 0 {
		return all.String()
	}

	return subject.String() + text.String()
}

// textOf returns some turns as a query. The newest comes first, because a search cuts a long query at its end.
func textOf(turns []records.Exchange) string {
	var lines []string
	for _, x := range slices.Backward(turns) {
		lines = append(lines, x.Asked, x.Answered)
	}

	return strings.Join(lines, "\n")
}

// stretchesOf returns a query for each stretch of a conversation in which its subject may have come up: the recent turns, all
// turns, the last one and the first ones. No list of words could tell a follow-up from a new subject in every language, so
// each stretch gets to name its page.
func stretchesOf(earlier []records.Exchange) []string {
	n := len(earlier)

	return []string{textOf(earlier[max(0, n-recentTurns):]), textOf(earlier), textOf(earlier[n-1:]), textOf(earlier[:min(n, firstTurns)])}
}

// named returns those of the hits whose titles an earlier message has mentioned, the most recently mentioned first. Unlike
// a score, that does not fade while follow-ups happen to share words with other pages.
func named(hits []textsearch.Hit, titles map[string]string, earlier []records.Exchange) (found []textsearch.Hit) {
	var messages textsearch.Index
	for i, x := range earlier {
		messages.Put(textsearch.Document{ID: strconv.Itoa(i + 1), Text: x.Asked})
	}

	mentioned := map[string]int{} // the number of the newest such message
	for id, title := range titles {
		for _, message := range messages.Search(title, len(earlier), nil) {
			if !message.Weak {
				number, _ := strconv.Atoi(message.ID)
				mentioned[id] = max(mentioned[id], number)
			}
		}
	}

	found = slices.DeleteFunc(slices.Clone(hits), func(h textsearch.Hit) bool { return mentioned[h.ID] == 0 })
	slices.SortStableFunc(found, func(a, b textsearch.Hit) int { return cmp.Compare(mentioned[b.ID], mentioned[a.ID]) })

	// A word such as "prints" is in many titles, so each message names only its best page.
	return slices.CompactFunc(found, func(a, b textsearch.Hit) bool { return mentioned[a.ID] == mentioned[b.ID] })
}

// subjectPages returns the paths of the pages that a conversation may be about, the likeliest first and some more than once.
// meanings has the vectors of its stretches, if there are any. The number of searches does not grow with the conversation.
func (x *searchIndex) subjectPages(q records.Request, meanings map[string]textsearch.Vector) (paths []string) {
	if len(q.Earlier) == 0 {
		return nil
	}

	var rankings [][]textsearch.Hit
	searched := map[string][]textsearch.Hit{} // in a short conversation, the stretches are the same
	for _, text := range stretchesOf(q.Earlier) {
		if _, done := searched[text]; !done {
			searched[text] = x.find(q, text, meanings[text], candidates)
		}
		rankings = append(rankings, searched[text])
	}

	all := slices.Concat(rankings[1], rankings[0], rankings[2]) // among equals, the whole conversation decides
	rankings = slices.Insert(rankings, 0, named(all, x.titlesOf(all), q.Earlier))

	// Within a stretch, an older subject can outscore a newer one that only a word or two have named.
	for _, turn := range slices.Backward(q.Earlier[max(0, len(q.Earlier)-singleTurns):]) {
		rankings = append(rankings, x.find(q, turn.Asked, textsearch.Vector{}, 1))
	}

	for place := range openingPages {
		for _, hits := range rankings {
			if place < len(hits) && (place == 0 || !hits[place].Weak) {
				paths = append(paths, keyOf(hits[place].ID).ID)
			}
		}
	}

	return paths
}
