package forgetext

import (
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/lib/visible"
)

const (
	joiner    = "\u2060" // shows nothing, and belongs to no name, keyword or command
	maxTitle  = 255      // characters, on Gitea; GitHub allows one more
	maxGap    = 200      // bytes; a keyword that is followed by more markup than this counts as having a reference
	maxParses = 3        // of one text; after these, nothing in it counts as code

	shapers = "\u200c\u200d\ufe0f" // invisible, but Persian words and emoji need them

	// markup can vanish from the middle of a word. Gitea even joins the two sides of a hard line break.
	markup = `(?:[*_~\\]|[\s\v]*\n[\s\v>]*)*`
	noPath = `(?:[&<]|[\w-][\w.-]*(?:[^\w./-]|$))`             // a name that no further / follows
	ending = `(?i)^(?:` + markup + `(?:[esding]|&#\w+;)){0,3}` // of a keyword
)

// In these patterns, the joiner belongs after the group that has matched.
var (
	// An @ after a letter is part of an address, unless a link or an entity can end at that letter. These are separate, and end
	// before the name, because a match that is left alone in code or in a link must not hide the next one.
	mentions = []*lazy.Pattern{
		lazy.Regexp(`(?:^|[^A-Za-z0-9])(@)`),
		lazy.Regexp(`(?i)(?:(?://|www)[\w%+~#=:-]*\.|@|&#?)[\w.%+~#=:-]*(@)`),
		lazy.Regexp(`(?i)(&#0*64;|&#x0*40;|&commat;)|(&#0*64)[a-z]|(&#x0*40)[g-z]`),
	}
	commands = lazy.Regexp(`(?im)(?:^|\r)[\pZ\pC>]*[*_~\\]*(` + spelled('/') + `|&sol;)` + markup + noPath)
	keywords = lazy.Regexp(`(?i)(?:^|[^a-z])(?:` + stem("clos") + `|` + stem("fix") + `|` + stem("resolv") + `|` + stem("reopen") + `)`)
	switches = lazy.Regexp(`(?i)^[\[(]?(?:(w)ip\b|(d)raft[:\])])|` + skipping)
	skips    = lazy.Regexp(`(?i)` + skipping)
)

// What must follow an @, or the stem of a keyword. Gitea joins a link to an issue to the last text before it, however far back that is.
var (
	andName      = lazy.Regexp(`(?i)^` + markup + `[\w&<-]`)
	upToLastLink = lazy.Regexp(`(?is)^.*/(?:issues|pulls?)/\+?\d`)
	andReference = lazy.Regexp(ending + `(?:\W|_|&\w+;|<[^<>]*>)*(?:[\w./-]` + markup + `)*` +
		`(?:(?:[#!]|gh-|&num;|&excl;)` + markup + `\d|:\S*/(?:issues|pulls?)/)`)
	andAnything = lazy.Regexp(ending + markup + `[\s:&<\[]`)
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
	// A joiner can change what is code, and matches can overlap. No spot gets a second joiner, so this ends.
	for pass := 0; ; pass++ {
		spots := spotsIn(text, linkReach(text), commands)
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

// linkReach returns the offset up to which a keyword can come before a link to an issue.
func linkReach(text string) int {
	reach := len(upToLastLink.FindString(text))
	if reach > 0 && strings.Contains(text, "]:") { // a footnote or a link's definition takes effect elsewhere
		return len(text)
	}
	return reach
}

// Restore removes the joiners that Defuse has inserted, and any others.
func Restore(text string) string { return strings.ReplaceAll(text, joiner, "") }

// Title returns a pull request's title that reads as text does, or "" if text shows nothing. A title becomes part of the merge
// commit's message, where nothing is code. Beyond what Defuse prevents, it skips no checks and marks no work as unfinished.
func Title(text string) string {
	last := ' '
	text = strings.Join(strings.Fields(strings.Map(func(r rune) rune {
		shapes := strings.ContainsRune(shapers, r) && last > unicode.MaxASCII && !unicode.IsSpace(last)
		if visible.Hidden(r) && !unicode.IsSpace(r) && !shapes {
			return -1
		}
		last = r
		return r
	}, text)), " ")

	for limit := maxTitle; ; limit-- {
		title := shorten.FitRunes(text, limit)
		for before := ""; title != before; {
			before = title
			title = insert(title, spotsIn(title, 0, commands, switches))
		}
		if utf8.RuneCountInString(title) <= maxTitle {
			return title
		}
	}
}

// Description is Defuse for a pull request's description. A squash can make that the message of a commit, where nothing is code.
// So its keywords are defused in code too, and it skips no checks.
func Description(text string) string {
	for before := ""; text != before; {
		before = text
		spots := keywordSpots(text, 0)
		for _, m := range skips.FindAllStringSubmatchIndex(text, -1) {
			spots = append(spots, slices.Max(m[2:]))
		}
		slices.Sort(spots)
		text = Defuse(insert(text, spots))
	}

	return text
}

// spotsIn returns the offsets in text that need a joiner, in order: those of patterns, of mentions, and of keywords that have a
// reference or are before reach.
func spotsIn(text string, reach int, patterns ...*lazy.Pattern) (spots []int) {
	for _, pattern := range slices.Concat(patterns, mentions) {
		for _, m := range pattern.FindAllStringSubmatchIndex(text, -1) {
			if at := slices.Max(m[2:]); !slices.Contains(mentions, pattern) || andName.MatchString(text[at:]) {
				spots = append(spots, at)
			}
		}
	}
	spots = append(spots, keywordSpots(text, reach)...)
	slices.Sort(spots)

	return slices.Compact(spots)
}

func keywordSpots(text string, reach int) (spots []int) {
	for _, m := range keywords.FindAllStringSubmatchIndex(text, -1) {
		rest := shorten.Bytes(text[m[1]:], maxGap, "#1")
		if andReference.MatchString(rest) || (m[0] < reach && andAnything.MatchString(rest)) {
			spots = append(spots, slices.Max(m[2:]))
		}
	}

	return spots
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
