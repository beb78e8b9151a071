// Package forgetext keeps text from acting on a forge, where the right words close issues, notify people, command bots and skip
// checks. Agents repeat what strangers write, and the bot has write access.
//
// The package is pure. Its patterns match more than GitHub or Gitea does, so that they need no exact copy of either's grammar.
package forgetext

import (
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// maxPhrase bounds the bytes of a phrase that Acts returns.
const maxPhrase = 100

const (
	keyword   = `(?:clos(?:e[sd]?|ing)|fix(?:e[sd]|ing)?|resolv(?:e[sd]?|ing)|reopen(?:s|ed|ing)?)`
	reference = `(?:(?:[#!]|gh-)(?P<number>\d+)|[\w.-]+/[\w.-]+[#!]\d+|\S+/(?:issues|pulls?)/\d+)`
	checker   = `(?:ci|actions|appveyor|azp|azurepipelines|build|cd|circleci|deploy|netlify|render|travis|vercel)`

	// skipping has a group for the character after which Title puts a joiner.
	skipping = `(\[)(?:(?:skip|no)[ _-]` + checker + `|` + checker + `[ _-]skip)\]|\*\*\*(n)o_ci\*\*\*|(s)kip-checks\s*:\s*true`
)

// phrasePattern also matches npm's @types and web and e-mail addresses, so that their @ is passed over. To Gitea, @1h is time spent.
var phrasePattern = lazy.Regexp(`(?i)@types/|(?P<phrase>\b` + keyword + `[\s:]*` + reference + `|` + skipping + `|@[\w-]+(?:[./][\w-]+)*)` +
	`|https?://[\w./@%~+=?&-]+|[^\s(\[@]@[\w-]+\.\w|[a-z0-9]@`)

// Acts returns the phrases of a commit message that a forge or its CI would act on, each once and in order. own is the number
// of the issue that the commit may close: "fixes #own" is left out. A phrase is one short line, and still acts: pass it through Defuse.
func Acts(message string, own int) (phrases []string) {
	seen := map[string]bool{"": true}
	for _, m := range phrasePattern.FindAllStringSubmatch(message, -1) {
		number, err := strconv.Atoi(m[phrasePattern.SubexpIndex("number")])
		if err == nil && number == own {
			continue
		}

		words := strings.Fields(strings.ToValidUTF8(m[phrasePattern.SubexpIndex("phrase")], ""))
		if phrase := shorten.FitBytes(strings.Join(words, " "), maxPhrase); !seen[phrase] {
			seen[phrase] = true
			phrases = append(phrases, phrase)
		}
	}

	return phrases
}
