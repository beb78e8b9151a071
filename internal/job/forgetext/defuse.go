package forgetext

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/support/shorten"
	"github.com/seat-tenure/tenure/internal/support/visible"
)

const (
	joiner    = "\u2060" // shows nothing, and belongs to no name, keyword or command
	maxTitle  = 255      // characters, on Gitea; GitHub allows one more
	maxGap    = 200      // bytes; a keyword that is followed by more markup than this counts as having a reference
	maxParses = 3        // of one text; after these, nothing in it counts as code

	// markup can vanish from the middle of a word. Gitea even joins the two sides of a hard line break.
	markup = `(?:[*_~\\]|[\s\v]*\n[\s\v>]*)*`
	name   = markup + `[\w&<-]`
	ending = `(?i)^(?:` + markup + `(?:[esding]|&#\w+;)){0,3}` // of a keyword
)

// In these patterns, the joiner belongs after the group that has matched.
var (
	// An @ after a letter is part of an address, unless a link or an entity can end at that letter.
	mentions = regexp.MustCompile(`(?i)(?:(?:^|(?-i:[^A-Za-z0-9])|(?:(?://|www)[\w-]*\.|@|&#?)[\w.:-]*)(@)|(&#0*64;|&#x0*40;|&commat;))` + name +
		`|(&#0*64)[a-z]|(&#x0*40)[g-z]`)
	commands = regexp.MustCompile(`(?im)(?:^|\r)[\pZ\pC>]*[*_~\\]*(` + spelled('/') + `|&sol;)` + name)
	keywords = regexp.MustCompile(`(?i)(?:^|[^a-z])(?:` + stem("clos") + `|` + stem("fix") + `|` + stem("resolv") + `|` + stem("reopen") + `)`)
	switches = regexp.MustCompile(`(?i)^[\[(]?(?:(w)ip\b|(d)raft[:\])])|(\[)(?:(?:skip|no)[ _-]\w|\w+[ _-]skip)|\*(n)o_ci\*|(s)kip-checks`)
)

// What must follow the stem of a keyword. Gitea joins a link to an issue to the last text before it, however far back that is.
var (
	issueLink    = regexp.MustCompile(`(?i)/(?:issues|pulls?)/\+?\d`)
	andReference = regexp.MustCompile(ending + `(?:\W|_|&\w+;|<[^<>]*>)*(?:[\w./-]` + markup + `)*` +
		`(?:(?:[#!]|gh-|&num;|&excl;)` + markup + `\d|:\S*/(?:issues|pulls?)/)`)
	andAnything = regexp.MustCompile(andReference.String() + `|` + ending + markup + `[\s:&<\[]`)
)

// spelled returns a pattern for a character and its numeric entities.
func spelled(c rune) string {
	return fmt.Sprintf(`%c|&#0*(?:%d|%d);|&#x0*(?:%[2]x|%[3]x);`, c, c, unicode.ToUpper(c))
}

// stem returns a pattern for all that reads as word once Markdown is decoded. Its group is the first letter.
func stem(word string) string {
	pattern := `(` + spelled(rune(word[0])) + `)`
	for _, c := range word[1:] {
		pattern += markup + `(?:` + spelled(c) + `)`
	}
	return pattern
}

// Defuse returns a comment that reads as text does, but closes no issue, mentions nobody and has no slash command. It only inserts
// joiners, and none into code or web addresses. Cut a text before, not after: a cut can turn code into prose.
func Defuse(text string) string {
	follows := andReference
	if issueLink.MatchString(text) {
		follows = andAnything
	}

	// A joiner can change what is code, and matches can overlap. No spot gets a second joiner, so this ends.
	for pass := 0; ; pass++ {
		spots := spotsIn(text, follows, mentions, commands)
		if len(spots) > 0 && pass < maxParses {
			kept := verbatim(text)
			spots = slices.DeleteFunc(spots, func(at int) bool { return kept[at-1] })
		}
		if len(spots) == 0 {
			return text
		}
		text = insert(text, spots)
	}
}

// Restore removes the joiners that Defuse has inserted, and any others.
func Restore(text string) string { return strings.ReplaceAll(text, joiner, "") }

// Title returns a pull request's title that reads as text does, or "" if text shows nothing. A title becomes part of the merge
// commit's message, where nothing is code. Beyond what Defuse prevents, it skips no checks and marks no work as unfinished.
func Title(text string) string {
	text = strings.Join(strings.Fields(strings.Map(func(r rune) rune {
		if visible.Hidden(r) && !unicode.IsSpace(r) {
			return -1
		}
		return r
	}, text)), " ")

	for limit := maxTitle; ; limit-- {
		title := shorten.FitRunes(text, limit)
		for before := ""; title != before; {
			before = title
			title = insert(title, spotsIn(title, andReference, mentions, commands, switches))
		}
		if utf8.RuneCountInString(title) <= maxTitle {
			return title
		}
	}
}

// spotsIn returns the offsets in text that need a joiner, in order: those of patterns, and those of keywords with what follows.
func spotsIn(text string, follows *regexp.Regexp, patterns ...*regexp.Regexp) (spots []int) {
	for _, pattern := range append(patterns, keywords) {
		for _, m := range pattern.FindAllStringSubmatchIndex(text, -1) {
			if pattern != keywords || follows.MatchString(shorten.Bytes(text[m[1]:], maxGap, "#1")) {
				spots = append(spots, slices.Max(m[2:]))
			}
		}
	}
	slices.Sort(spots)

	return slices.Compact(spots)
}

func insert(text string, spots []int) string {
	var out strings.Builder
	from := 0
	for _, at := range spots {
		out.WriteString(text[from:at] + joiner)
		from = at
	}

	return out.String() + text[from:]
}
