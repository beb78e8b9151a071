package documents

import (
	"encoding/json"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

var (
	draftKey = lazy.Regexp(`(?im)^["']?(draft["']?\s*[:=]\s*["']?(true|yes|on)|publish(ed)?["']?\s*[:=]\s*["']?(false|no|off)|status["']?\s*[:=]\s*["']?draft)["']?[ \t]*(#|$)`)
	// otherFrontMatter matches a block that names its language, or that is between braces.
	otherFrontMatter = lazy.Regexp(`(?s)^---(?:(?:json|js|ya?ml|toml)[ \t]*\n|[ \t]*\n\s*\{)(.*?)\n---`)
	// betweenKeys also matches strings, since a comma in one separates nothing.
	betweenKeys = lazy.Regexp(`"(?:[^"\\\n]|\\.)*"|\B'[^'\n]*'|[{},]\s*`)
)

// isDraft reports whether the front matter tells a site not to publish the document.
func isDraft(name, source string) bool {
	_, size := records.FrontMatter(source)

	var inJSON struct{ Draft bool }
	if strings.HasPrefix(source, "{") && formatOf(name) != plainFormat {
		_ = json.NewDecoder(strings.NewReader(source)).Decode(&inJSON) // text that is not JSON is not front matter
	}

	return draftKey.MatchString(source[:size]) || draftKey.MatchString(otherKeys(source)) || inJSON.Draft
}

// otherKeys returns front matter of a kind that records.FrontMatter does not know, with each key at the start of a line.
func otherKeys(source string) string {
	m := otherFrontMatter.FindStringSubmatch(source[len(preamble.FindString(source)):])
	if m == nil {
		return ""
	}

	return betweenKeys.ReplaceAllStringFunc(strings.TrimSpace(m[1]), func(found string) string {
		if found[0] == '"' || found[0] == '\'' {
			return found
		}

		return "\n"
	})
}
