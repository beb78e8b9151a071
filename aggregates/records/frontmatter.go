package records

import (
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const (
	yamlKey  = `[ \t]*["']?[\pL\pN_$@][\pL\pM\pN_./-]*(?: [\pL\pM\pN_-]+){0,2}["']?[ \t]*:` // more words are a sentence
	fenceEnd = `[ \t]*(?: #.*)?\r?(?:\n|$)`
)

var (
	// A block must begin with a key, after any comments. Otherwise it is text between two rules.
	yamlBlock = lazy.Regexp(`^\x{FEFF}?\s*---` + fenceEnd + `(?:[ \t\r]*(?:#.*)?\n)*` + yamlKey + `(?s:.*?)\n(?:---|\.\.\.)` + fenceEnd)
	tomlBlock = lazy.Regexp(`^\x{FEFF}?\s*\+\+\+` + fenceEnd + `(?s:.*?)\n\+\+\+` + fenceEnd)

	yamlTitle = lazy.Regexp(`(?mi)^["']?title["']? *:[ \t]*(?:[>|][-+\d]*)?(.*(?:\n[ \t]+.*)*)`)
	tomlTitle = lazy.Regexp(`(?mi)^[ \t]*["']?title["']?[ \t]*=[ \t]*(?:"""((?s:.*?))"""|'''((?s:.*?))'''|(.*))`)

	singleQuoted = lazy.Regexp(`^'((?:[^']|'')*)'`)
)

// FrontMatter returns the title in the block of YAML or TOML that site generators put before a page, and the size of that
// block. The rest of the block need not be valid, since it often has the tags of a template.
func FrontMatter(text string) (title string, size int) {
	block := yamlBlock.FindString(text)
	found := yamlTitle.FindStringSubmatch(block)
	if block == "" {
		block = tomlBlock.FindString(text)
		own, _, _ := strings.Cut(block, "\n[") // a title further down is that of a menu or an image
		found = tomlTitle.FindStringSubmatch(own)
	}

	if found != nil {
		title = oneLine(unquote(oneLine(strings.Join(found[1:], ""))))
	}

	return title, len(block)
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

// unquote returns a value without its quotes, and without a comment behind it.
func unquote(value string) string {
	if found := singleQuoted.FindStringSubmatch(value); found != nil {
		return strings.ReplaceAll(found[1], "''", "'")
	}
	if quoted, err := strconv.QuotedPrefix(value); err == nil && value[0] == '"' {
		text, _ := strconv.Unquote(quoted) // QuotedPrefix has checked it
		return strings.ToValidUTF8(text, "")
	}

	value, _, _ = strings.Cut(value, " #")

	return value
}
