package email

import (
	"regexp"
	"slices"
	"strings"
)

var (
	// Outlook repeats the header of the earlier message in the sender's language, and marks nothing below it.
	copiedFrom  = regexp.MustCompile(`^\*?(From|Von|De|Da|Van|Från|Fra|Od|От|Lähettäjä|Kimden|差出人|发件人|寄件者|보낸 사람)[\s\pZ]?[:：]`)
	copiedField = regexp.MustCompile(`^\*?[\pL .-]{1,20}\pZ?[:：]`)
	separator   = regexp.MustCompile(`^(_{8,}|-{3,}[\pL ]*-{3,})$`)
	timePattern = regexp.MustCompile(`\d[:.]\d\d`)
	// Other clients introduce a quote with "On DATE, NAME wrote:", in any language.
	datePattern = regexp.MustCompile(`\b(19|20)\d\d\b|\d[:.]\d\d`)
)

// splitHistory separates what the sender of a reply wrote from the history that the client added. Quotes between the
// sender's own lines stay, and so does a quote that is all there is.
func splitHistory(text string) (written, quoted string) {
	lines := strings.Split(text, "\n")
	copied := copiedHeader(lines)
	from, to := clientQuote(lines[:copied])
	join := func(a, b []string) string { return tidy(strings.Join(slices.Concat(a, b), "\n")) }
	if written = join(lines[:from], lines[to:copied]); written == "" {
		return text, ""
	}
	return written, join(lines[from:to], lines[copied:])
}

// copiedHeader returns the line at which history in Outlook's form begins, or len(lines).
func copiedHeader(lines []string) int {
	for i, line := range lines {
		if len(line) > 1000 || !copiedFrom.MatchString(line) {
			continue
		}
		block, fields := lines[i:min(i+6, len(lines))], 0
		for _, l := range block {
			if copiedField.MatchString(l) {
				fields++
			}
		}
		// A customer's "From: Paris", "To: Rome" and "Date: 3 May 2026" have no time of day.
		if fields < 3 || !slices.ContainsFunc(block, timePattern.MatchString) {
			continue
		}
		for i > 0 && (lines[i-1] == "" || separator.MatchString(lines[i-1])) {
			i--
		}
		return i
	}
	return len(lines)
}

// clientQuote returns the lines of the only quote that begins the text, or of one that only a signature follows.
// It must have an attribution.
func clientQuote(lines []string) (from, to int) {
	isQuote := func(line string) bool { return strings.HasPrefix(line, ">") }
	to = len(lines)
	for to > 0 && !isQuote(lines[to-1]) {
		to--
	}
	for from = to; from > 0 && (isQuote(lines[from-1]) || lines[from-1] == ""); {
		from--
	}
	if from == to {
		return 0, 0
	}
	if n := attribution(lines[:from]); n > 0 {
		from -= n
	} else if first := slices.IndexFunc(lines[from:to], func(l string) bool { return strings.Trim(l, "> ") != "" }); first < 0 ||
		attribution(lines[from+first:from+first+1]) == 0 { // Apple Mail quotes its attribution too
		return 0, 0
	}
	after := strings.TrimSpace(strings.Join(lines[to:], "\n"))
	if from == 0 || after == "" || strings.HasPrefix(after, "--\n") {
		return from, to
	}
	return 0, 0
}

// attribution returns how many of the last lines introduce a quote. Gmail wraps them.
func attribution(lines []string) int {
	if len(lines) == 0 || !strings.HasSuffix(lines[len(lines)-1], ":") && !strings.HasSuffix(lines[len(lines)-1], "：") {
		return 0
	}
	for n := 1; n <= min(3, len(lines)) && lines[len(lines)-n] != ""; n++ {
		if line := lines[len(lines)-n]; len(line) <= 300 && datePattern.MatchString(line) {
			return n
		}
	}
	return 0
}
