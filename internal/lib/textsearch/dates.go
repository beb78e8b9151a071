package textsearch

import (
	"strconv"
	"time"
)

// The date of a document is found by terms that no text contains.

func monthTerm(m time.Month) string { return "month:" + strconv.Itoa(int(m)) }

func yearTerm(year int) string { return "year:" + strconv.Itoa(year) }

// months are the words that name a time of the year.
var months = func() map[string][]time.Month {
	words := map[string][]time.Month{
		"spring": {time.March, time.April, time.May}, "summer": {time.June, time.July, time.August},
		"autumn": {time.September, time.October, time.November}, "fall": {time.September, time.October, time.November},
		"winter": {time.December, time.January, time.February}, "christmas": {time.December},
	}
	for m := time.January; m <= time.December; m++ {
		name := plain(m.String())
		words[name], words[name[:3]] = []time.Month{m}, []time.Month{m}
	}
	return words
}()

// dateTerms returns the terms of the dates that a word of a query may mean.
func dateTerms(word string) []string {
	var terms []string
	for _, m := range months[word] {
		terms = append(terms, monthTerm(m))
	}
	if year, err := strconv.Atoi(word); err == nil && len(word) == 4 {
		terms = append(terms, yearTerm(year))
	}
	return terms
}
