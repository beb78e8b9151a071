package toolserver

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// maxName is the length of the longest tool name that models accept.
const maxName = 64

var notInNames = lazy.Regexp(`[^a-zA-Z0-9_-]`)

// offeredNames maps the names of a server's tools to distinct names that models accept. A name that is valid stays.
// In others, '_' replaces what is invalid, and a hash of the original resolves a collision or shortens the name. The
// order of the list does not matter, because records of calls must mean the same tool on the next node.
func offeredNames(server string, names []string) []string {
	offered, wanted := make([]string, len(names)), map[string]int{}
	for i, name := range names {
		offered[i] = server + "__" + notInNames.ReplaceAllString(name, "_")
		wanted[offered[i]]++
	}
	taken := map[string]bool{}
	for i, name := range names {
		plain := offered[i]
		if len(plain) <= maxName && !taken[plain] && (wanted[plain] == 1 || plain == server+"__"+name) {
			taken[plain] = true
			continue
		}
		suffix := fmt.Sprintf("_%.4x", sha256.Sum256([]byte(name)))
		offered[i] = plain[:min(len(plain), maxName-len(suffix))] + suffix
	}
	return offered
}

// choice is the tools of a server that a role wants: all, or those that match a pattern in which * is any text.
type choice []pattern

type pattern struct {
	text    string
	re      *regexp.Regexp
	matched bool
}

func newChoice(patterns []string) choice {
	c := make(choice, len(patterns))
	for i, text := range patterns {
		quoted := regexp.QuoteMeta(strings.ToValidUTF8(text, "?"))
		c[i] = pattern{text: text, re: regexp.MustCompile("^" + strings.ReplaceAll(quoted, `\*`, ".*") + "$")}
	}
	return c
}

// includes reports whether the tool that goes by these names is chosen.
func (c choice) includes(own string, aliases ...string) bool {
	chosen := len(c) == 0
	for i, p := range c {
		// An alias must be spelled out: git* would otherwise match every tool of a server named git.
		if p.re.MatchString(own) || slices.Contains(aliases, p.text) {
			chosen, c[i].matched = true, true
		}
	}
	return chosen
}

func (c choice) unmatched() (patterns []string) {
	for _, p := range c {
		if !p.matched {
			patterns = append(patterns, p.text)
		}
	}
	return patterns
}
