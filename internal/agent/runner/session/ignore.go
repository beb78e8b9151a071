package session

import (
	"regexp"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// ignoreRule is one line of a .gitignore.
type ignoreRule struct {
	below    string // the folder of that file, with a slash at its end
	pattern  *regexp.Regexp
	negated  bool
	dirsOnly bool
}

// ignoreRules are those that apply in a folder, the weakest first.
type ignoreRules []ignoreRule

// with adds the rules of the .gitignore in dir. Like git, it skips malformed patterns.
func (rules ignoreRules) with(dir, text string) ignoreRules {
	rules = slices.Clip(rules)
	for line := range strings.Lines(strings.TrimPrefix(text, "\ufeff")) {
		line = strings.TrimRight(line, "\r\n")
		for strings.HasSuffix(line, " ") && !strings.HasSuffix(line, `\ `) {
			line = line[:len(line)-1]
		}
		if line == "" || line[0] == '#' {
			continue
		}
		r := ignoreRule{below: dir + "/"}
		line, r.negated = strings.CutPrefix(line, "!")
		line, r.dirsOnly = strings.CutSuffix(line, "/")
		if !strings.Contains(line, "/") {
			line = "**/" + line
		}
		if r.pattern = compileGlob(strings.TrimPrefix(line, "/")); r.pattern != nil {
			rules = append(rules, r)
		}
	}
	return rules
}

func (rules ignoreRules) ignores(name string, isDir bool) bool {
	for _, r := range slices.Backward(rules) {
		if (isDir || !r.dirsOnly) && r.pattern.MatchString(strings.TrimPrefix(name, r.below)) {
			return !r.negated
		}
	}
	return false
}

// globPiece matches an escaped character, a bracket expression, stars, or any other character.
var globPiece = lazy.Regexp(`(?s)\\.|\[[!^]?\]?(?:\[:\w+:\]|\\.|[^\]])*\]|\*+|.`)

// compileGlob returns nil for a malformed pattern.
func compileGlob(glob string) *regexp.Regexp {
	var re strings.Builder
	for parts := strings.Split(glob, "/"); len(parts) > 0; parts = parts[1:] {
		last := len(parts) == 1
		if stars := len(parts[0]) > 1 && strings.Trim(parts[0], "*") == ""; stars && last {
			re.WriteString(".+")
			continue
		} else if stars {
			re.WriteString("(?:.*/)?")
			continue
		}
		for _, piece := range globPiece.FindAllString(parts[0], -1) {
			switch {
			case piece == `\`, piece == "[":
				return nil
			case piece == "?":
				re.WriteString("[^/]")
			case piece[0] == '*':
				re.WriteString("[^/]*")
			case strings.HasPrefix(piece, "[!"), strings.HasPrefix(piece, "[^"):
				re.WriteString("[^" + strings.TrimSuffix(piece[2:], "]") + "/]")
			case piece[0] == '[':
				re.WriteString(piece)
			default:
				re.WriteString(regexp.QuoteMeta(strings.TrimPrefix(piece, `\`)))
			}
		}
		if !last {
			re.WriteByte('/')
		}
	}
	pattern, _ := regexp.Compile("(?s)^" + re.String() + "$")
	return pattern
}
