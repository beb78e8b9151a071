package learning

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/timing"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// Limits of one summary.
const (
	maxContacts = 500 // people who are counted each on their own
	maxNamed    = 20  // people whom the summary is found by
	maxTools    = 50
	maxTerms    = 20
	examples    = 2
	maxExample  = 300 // characters
)

// summary makes one episode of several. It still counts every turn, and everybody who wrote.
func (p pass) summary(members []knowledge.Row) knowledge.Change {
	first := episode(members[0])
	e := events.EpisodeRecorded{Began: first.Began, Ended: first.Ended, Conversation: first.Conversation}
	sum := events.EpisodeSummary{
		Outcomes: map[events.TurnOutcome]int{}, Contacts: map[string]int{}, Met: map[string]time.Time{}, Terms: map[string]int{},
	}
	from, trusts := make([]events.RowID, len(members)), make([]events.Trust, len(members))
	for i, r := range members {
		m := episode(r)
		from[i], trusts[i] = r.ID, m.Origin.Trust
		count(&sum, m)
		e.Tools = append(e.Tools, m.Tools...)
		e.Ended = timing.Later(e.Ended, m.Ended)
		if m.Began.Before(e.Began) {
			e.Began = m.Began
		}
		if m.Conversation != e.Conversation {
			e.Conversation = ""
		}
	}
	sum.Members = digest(from)
	bound(&sum)
	e.Summary = &sum
	e.Tools = distinct(e.Tools, maxTools)
	e.People = distinct(most(sum.Contacts, maxNamed), maxNamed)
	e.Outcome = events.TurnOutcome(most(sum.Outcomes, 1)[0])
	scope := first.Origin.Scope
	if len(byScope(members)) == 1 {
		e.Asked, e.Answered = shown(members)
	} else { // only the counts are kept, for operators
		scope, sum.Terms = events.MixedScope, nil
	}
	e.Account = account(e)
	id := events.NewRowID(events.KindEpisode, e.Work())
	_, key, _ := id.Split()
	before, _ := p.Row(id)
	e.RowBody = events.RowBody{Handle: p.handle, Key: key, Prev: before.Seq, Origin: events.Origin{
		By: events.ByLearning, From: from, Trust: events.Weakest(trusts...), Scope: scope,
	}}
	return knowledge.Change{Event: e, Fenced: true}
}

// digest names a set of rows.
func digest(ids []events.RowID) string {
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = string(id)
	}
	slices.Sort(names)
	return events.DigestAll(names...)
}

// count adds an episode, or a summary, to what a summary counts.
func count(to *events.EpisodeSummary, e events.EpisodeRecorded) {
	one := events.EpisodeSummary{Turns: 1, Outcomes: map[events.TurnOutcome]int{e.Outcome: 1}, Contacts: map[string]int{}, Met: map[string]time.Time{}, Terms: map[string]int{}}
	if e.Summary != nil {
		one = *e.Summary
	} else {
		for _, person := range e.People {
			one.Contacts[person]++
			one.Met[person] = e.Ended
		}
		for _, word := range words(e.Asked) {
			one.Terms[word] = 1
		}
	}
	to.Turns += one.Turns
	add(to.Outcomes, one.Outcomes)
	add(to.Contacts, one.Contacts)
	add(to.Terms, one.Terms)
	for person, met := range one.Met {
		if met.After(to.Met[person]) {
			to.Met[person] = met
		}
	}
}

func add[K comparable](to, more map[K]int) {
	for k, n := range more {
		to[k] += n
	}
}

// bound keeps the words that are frequent, and the people who wrote most; the others stay counted,
// together.
func bound(sum *events.EpisodeSummary) {
	frequent := most(sum.Terms, maxTerms)
	maps.DeleteFunc(sum.Terms, func(word string, turns int) bool { return turns < 2 || !slices.Contains(frequent, word) })
	named := most(sum.Contacts, maxContacts)
	if len(named) == len(sum.Contacts) {
		return
	}
	named = slices.DeleteFunc(named, func(person string) bool { return person == "" })
	slices.Sort(named)
	for person, turns := range sum.Contacts {
		if _, is := slices.BinarySearch(named, person); is || person == "" {
			continue
		}
		sum.Contacts[""] += turns
		if sum.Met[person].After(sum.Met[""]) {
			sum.Met[""] = sum.Met[person]
		}
		delete(sum.Contacts, person)
		delete(sum.Met, person)
	}
}

// most lists the keys with the highest counts, those first.
func most[K ~string](counts map[K]int, limit int) []string {
	keys := make([]string, 0, len(counts))
	for k := range counts {
		keys = append(keys, string(k))
	}
	slices.SortFunc(keys, func(a, b string) int { return cmp.Or(cmp.Compare(counts[K(b)], counts[K(a)]), cmp.Compare(a, b)) })
	return keys[:min(limit, len(keys))]
}

// distinct returns the names in order, each once.
func distinct(names []string, limit int) []string {
	names = slices.DeleteFunc(slices.Clone(names), func(n string) bool { return n == "" })
	slices.Sort(names)
	names = slices.Compact(names)
	return names[:min(limit, len(names))]
}

// shown returns what was asked and answered in the newest members, a line for each example. No two
// are the same.
func shown(members []knowledge.Row) (asked, answered string) {
	var asks, answers []string
	for _, r := range slices.Backward(members) {
		if len(asks) == examples {
			break
		}
		e := episode(r)
		ask, answer := e.Asked, e.Answered
		if e.Summary != nil { // its first example
			ask, _, _ = strings.Cut(ask, "\n")
			answer, _, _ = strings.Cut(answer, "\n")
		}
		if ask = line(ask); !slices.Contains(asks, ask) {
			asks, answers = append(asks, ask), append(answers, line(answer))
		}
	}
	return strings.Join(asks, "\n"), strings.Join(answers, "\n")
}

// line returns the beginning of a text on one line.
func line(text string) string {
	return knowledge.FirstLine(strings.Join(strings.Fields(text), " "), maxExample)
}

// account says what a summary stands for.
func account(e events.EpisodeRecorded) string {
	const date = "2006-01-02"
	var ended []string
	for _, outcome := range most(e.Summary.Outcomes, len(e.Summary.Outcomes)) {
		ended = append(ended, fmt.Sprintf("%d %s", e.Summary.Outcomes[events.TurnOutcome(outcome)], outcome))
	}
	text := fmt.Sprintf("Stands for %d turns from %s to %s: %s.", e.Summary.Turns, e.Began.Format(date), e.Ended.Format(date), strings.Join(ended, ", "))
	if terms := most(e.Summary.Terms, maxTerms); len(terms) > 0 {
		text += " Frequent words: " + strings.Join(terms, ", ") + "."
	}
	return text
}
