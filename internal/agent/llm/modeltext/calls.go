package modeltext

import (
	"encoding/json"
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Tool is what a model may try to call.
type Tool struct {
	Name   string
	Schema any // of its arguments
}

// callMark matches what models write before a call, whatever the tool.
var callMark = lazy.Regexp(`(?i)</?(?:\w+:)?(?:tool|function)[_-]?(?:calls?|use|code)(?:>|\s+\w+=)|<function(?:=|\s+name=)|<(?:\w+:)?invoke\s+name=|` +
	`<[|｜]\s*(?:tool[_▁ ]calls?|python_tag|python_start|start_action|action_start|dsml)[^<>\n]{0,40}>?|<start_function_call>|<use_mcp_tool>|` +
	`\[(?:tool_calls?|tool_request)\]|\bto=functions\.|\bfunctools\[|✿function✿|` + "```" + `(?:tool_code|tool_calls?|function_call)`)

const (
	namePattern = `(?:functions\.|default_api\.)?([\w-]+)`
	nameKey     = `["'](?:name|tool|tool_name|function|function_name|action|recipient_name)["']\s*:\s*["']` + namePattern + `["']`
	argsKey     = `["'](?:arguments|parameters|args|params|input|tool_input|action_input)["']\s*:`
	lineStart   = `(?m)^[ \t]*(?:` + "```" + `\w*[ \t]*)?`
)

// notations match calls without such a mark. The first group is the tool's name. The second, if there is one, is what
// follows it: the names of many tools are ordinary words, and count only beside a parameter.
var notations = []*lazy.Pattern{
	lazy.Regexp(`\{[^{}]{0,100}?` + nameKey + `[^{}]{0,100}?` + argsKey),
	lazy.Regexp(`(?s)\{\s*` + argsKey + `\s*\{.*?\}\s*,\s*` + nameKey),
	lazy.Regexp(lineStart + `Action:\s*` + namePattern + `\s+Action Input:`),
	lazy.Regexp(lineStart + `\[?(?i:call(?:ing|ed)?(?: the)?(?: tool| function)?|tool[ _]call|tool):? ?` + namePattern + `((?:\s*with(?: \w+)?:?)?\s*[({][^\n]*)`),
	lazy.Regexp(lineStart + `(?:\[|print\()?` + namePattern + `(\((?:\s*(?:\w+\s*[=:]|\{)[^\n]*|\)[\])]?[ \t]*$)|(?:\[ARGS\]|:)?\s*\{\s*["'][^\n]*)`),
	lazy.Regexp(lineStart + `<` + namePattern + `(>\s*[<{][^\n]*|\s+\w+=[^\n]*)`),
	lazy.Regexp(`^\s*(?:` + "```" + `\w*\s*)?\{\s*"` + namePattern + `"\s*:\s*(\{\s*[^\n]*)`),
}

// wholeCall matches an answer that is nothing but a call, perhaps of a tool that the model made up.
var wholeCall = lazy.Regexp(`(?s)^\s*(?:` + "```" + `\w*\s*)?\[?\s*\{\s*"name"\s*:\s*"[\w.-]+"\s*,\s*"arguments"\s*:\s*\{.*\}[\s\]` + "`" + `]*$`)

// maxQuoted is how many calls an answer may quote.
const maxQuoted = 16

// HasCall reports whether the model seems to have tried to call a tool in this text. It does not say which: the text may
// come from a stranger, and is never to be executed. A call that the answer's own words introduce does not count if it
// is inline code, a block quotation, or a part of what read returns, which is what the model was given.
func HasCall(text string, tools []Tool, read func() string) bool {
	if !mayCall(text) {
		return false
	}
	if len(tools) > 0 && wholeCall.MatchString(text) {
		return true
	}
	if bare := strings.TrimSpace(text); strings.Count(bare, "`") == 2 && bare[0] == '`' && bare[len(bare)-1] == '`' {
		text = bare[1 : len(bare)-1]
	}
	shown := slices.DeleteFunc(find(quotePattern, text), func(s span) bool { return strings.HasPrefix(text[s.from:], "```") })
	calls := slices.DeleteFunc(callsIn(text, tools), func(c span) bool { return shown.has(c.from) })
	if len(calls) == 0 {
		return false
	}
	if len(calls) > maxQuoted || Blank(text[:calls[0].from]) {
		return true
	}
	given := letters(read())
	return slices.ContainsFunc(calls, func(c span) bool {
		if end := strings.LastIndexAny(text[c.from:], "})"); end >= 0 { // with its arguments
			c.to = max(c.to, c.from+end)
		}
		return !strings.Contains(given, letters(text[c.from:c.to]))
	})
}

// callChars has a character of every mark and notation, except the one that begins with "Action:".
const callChars = "<[{(✿`="

// mayCall reports false for a text that no pattern above matches, which spares most answers the search.
func mayCall(text string) bool {
	return strings.ContainsAny(text, callChars) || strings.Contains(text, "Action:")
}

// callsIn returns where calls begin, in order.
func callsIn(text string, tools []Tool) spans {
	code := codeIn(text)
	calls := slices.DeleteFunc(find(callMark, text), func(mark span) bool {
		// In a block of code, the notation may be the subject. A call of a real tool is found below.
		return mentioned(text, mark) || text[mark.from] != '`' && code.has(mark.from) && !Blank(text[:code[0].from]) && !namesTool(text[mark.to:], tools)
	})
	for _, notation := range notations {
		for _, at := range notation.FindAllStringSubmatchIndex(text, -1) {
			name := text[at[2]:at[3]]
			if slices.ContainsFunc(tools, func(t Tool) bool {
				return t.goesBy(name) && (len(at) == 4 || t.Name == name && strings.Contains(name, "__") || t.takes(text[at[4]:at[5]]))
			}) {
				calls = append(calls, span{at[0], at[1]})
			}
		}
	}
	slices.SortFunc(calls, func(a, b span) int { return a.from - b.from })
	return calls
}

// goesBy reports whether a model would mean the tool by this name. Some drop the name of its server.
func (t Tool) goesBy(name string) bool { return t.Name == name || strings.HasSuffix(t.Name, "__"+name) }

// takes reports whether the first word of the arguments is a parameter of the tool. For a name that is no ordinary word,
// any will do.
func (t Tool) takes(arguments string) bool {
	_, own, _ := strings.Cut(t.Name, "__")
	if strings.Contains(own, "_") || own == "" && strings.Contains(t.Name, "_") {
		return true
	}
	if open := strings.IndexAny(arguments, "({"); open >= 0 && !strings.Contains(arguments[:open], "=") {
		arguments = arguments[open:]
	}
	var schema struct{ Properties map[string]json.RawMessage }
	encoded, _ := json.Marshal(t.Schema)
	_ = json.Unmarshal(encoded, &schema) // else it has no parameters
	first := words(arguments)
	return len(first) > 0 && schema.Properties[first[0]] != nil
}

// namesTool reports whether the name of a tool is among the first words of a text.
func namesTool(text string, tools []Tool) bool {
	return slices.ContainsFunc(words(text), func(word string) bool {
		return slices.ContainsFunc(tools, func(t Tool) bool { return t.goesBy(word) })
	})
}

// words returns the words at the beginning of a text.
func words(text string) []string {
	return strings.FieldsFunc(text[:min(len(text), 100)], func(r rune) bool { return r != '_' && r != '-' && !alphanumeric(r) })
}

func alphanumeric(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }

var escape = lazy.Regexp(`\\+(?:u00[0-3][0-9a-fA-F]|[nrt])`)

// letters returns a text's letters and digits, which are the same however it is spaced, or escaped for JSON.
func letters(text string) string {
	return strings.Map(func(r rune) rune {
		if alphanumeric(r) {
			return r
		}
		return -1
	}, escape.ReplaceAllString(text, ""))
}
