package email

import (
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// wroteWords are the verbs in "On DATE, NAME wrote:".
const wroteWords = `wrote|writes|schrieb|a écrit|escribió|escreveu|ha scritto|ha escrit|va escriure|schreef|geschreven|skrev|skreiv|skrifaði|` +
	`kirjoitti|kirjutas|napisał|napisała|pisze|napsal|napsala|napísal|napisao|írta|a scris|yazdı|rašė|rakstīja|menulis|đã viết|` +
	`написал|написала|написав|написа|пишет|пише|έγραψε|כתב|كتب|เขียนว่า`

var (
	wrotePattern = lazy.Regexp(`(^|[\s>])(` + wroteWords + `)([\s:(/-]|$)|写道|寫道|書きました|のメール|작성`)
	// nameWrote tells "Ada wrote" and "schrieb Ada" from a customer's "I wrote" and "your colleague wrote".
	nameWrote     = lazy.Regexp(`[\p{Lu}@]\S+ (` + wroteWords + `)\W*$|(` + wroteWords + `) "?\p{Lu}\S+( \p{Lu}\S*)*:$`)
	onlyNameWrote = lazy.Regexp(`^("?\p{Lu}\S+ ){1,4}(` + wroteWords + `) ?:$`)
	// onlyAddressWrote matches a name and an address with nothing but the verb.
	onlyAddressWrote = lazy.Regexp(`^(\S*[^\s.] ((["\p{Lu}]\S*|via) ){0,5})?\S+@\S+ (` + wroteWords + `) ?:$`)
	datePattern      = lazy.Regexp(`(^|\D)(19|20)\d\d(\D|$)|\d[/.-]\d\d?[/.-]\d\d`)
	timePattern      = lazy.Regexp(`\d(:|\.|h| h )\d\d([^\d./-]|$)`)
	someAddress      = lazy.Regexp(`[\w.+-]@[\w-]+\.\w`)
	// ownWords matches signs that the sender wrote some of a line: a pronoun before the verb, many words before the date
	// or address, or words before an attribution that a client has joined to them.
	ownWords = lazy.Regexp(`\b(?i:i|you|we|he|she|they|ich|sie|er) (` + wroteWords + `)|^([^\s\d<]+ ){7}|` +
		`^[^\d<]*([!?]|[^-\s] ?\b(On|Am|Le|El|Il|Op|Em|Den) [^<]{0,20}\d)`)
	// youWrote is the one attribution that clients write with a pronoun.
	youWrote = lazy.Regexp(`^(On|At) .{0,30}\d.{0,4} you wrote:$`)
	// dateThenSender matches a form that has no verb, and may have no colon: "2026/1/5 Ada <ada@a.example>".
	dateThenSender = lazy.Regexp(`^\d{4}[/年-]\d\d?[/月-]\d.*<[^<>]+@[^<>]+> ?:?$`)
)

// attribution returns how many of the last lines introduce an earlier message. marked says whether its lines begin with
// a quote mark. If they do not, all that follows will count as history, so more evidence is needed.
func attribution(lines []string, marked bool) (count int) {
	text := ""
	for n := 1; n <= min(3, len(lines)); n++ {
		line := lines[len(lines)-n]
		if n > 1 && !wrapped(line, text) {
			break
		}
		text = strings.TrimSpace(line + " " + text)
		if (n == 1 || opensAttribution(line)) && isAttribution(text, marked) {
			count = n
			if datePattern.MatchString(text) { // it is whole, so the line before is the sender's
				break
			}
		}
	}
	return count
}

// wrapped reports whether a client may have broken one line into these two: the first is long, or an address is near.
func wrapped(line, next string) bool {
	return len(line) >= 40 || strings.HasSuffix(line, "<") || strings.HasPrefix(line, "<") || strings.HasPrefix(next, "<")
}

// opensAttribution reports whether a line looks like the first of a wrapped attribution, and not like the sender's last.
func opensAttribution(line string) bool {
	return hasDateAndTime(line) && !strings.ContainsAny(line[len(line)-1:], ".!?") ||
		strings.HasSuffix(line, "<") || strings.Contains(line, "<") && wrotePattern.MatchString(line)
}

// hasDateAndTime wants both, and the date with its year, because a price such as 4.50 looks like a time.
func hasDateAndTime(line string) bool {
	return datePattern.MatchString(line) && timePattern.MatchString(line)
}

// isAttribution wants several signs, because customers also write lines such as "On 3 May 2026 I got this:".
func isAttribution(text string, marked bool) bool {
	closed := strings.HasSuffix(text, ":") || strings.HasSuffix(text, "：") || strings.HasSuffix(text, "--")
	if !closed || len(text) > 400 {
		return marked && dateThenSender.MatchString(text)
	}
	if ownWords.MatchString(text) {
		return marked && youWrote.MatchString(text)
	}
	date, clock := datePattern.MatchString(text), timePattern.MatchString(text)
	address := someAddress.MatchString(text) && strings.ContainsAny(text, `<([";`)
	switch {
	case !wrotePattern.MatchString(text):
		return date && address && strings.HasSuffix(strings.TrimRight(text, " :："), ">") && (marked || clock)
	case date && address, onlyAddressWrote.MatchString(text):
		return true
	case marked:
		return date || clock || onlyNameWrote.MatchString(text)
	}
	return date && clock && nameWrote.MatchString(text)
}
