// Package modeltext reads what a language model writes into the text of its answer besides the answer: its reasoning,
// and calls of tools that the endpoint did not recognize.
package modeltext

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// marks enclose reasoning.
type marks struct {
	open, end *lazy.Pattern
	// leading: the name is also an ordinary element of XML, so it counts only where an answer begins.
	leading bool
}

func between(open, end string, leading bool) marks {
	return marks{lazy.Regexp(open), lazy.Regexp(end), leading}
}

func element(name string, leading bool) marks {
	return between(`(?i)<`+name+`\s*>`, `(?i)</`+name+`\s*>`, leading)
}

var reasoning = []marks{
	element(`(?:\w+:)?think(?:ing)?`, false),                     // DeepSeek, Qwen, GLM, MiniMax, Seed, Nova, Claude
	between(`\[THINK\]`, `\[/THINK\]`, false),                    // Mistral
	between(`◁think▷`, `◁/think▷`, false),                        // Kimi
	between(`<\|channel>(?:thought)?`, `<channel\|>`, false),     // Gemma
	between(`<\|START_THINKING\|>`, `<\|END_THINKING\|>`, false), // Cohere
	between(`<\|begin_of_thought\|>`, `<\|end_of_thought\|>`, false),
	between(`<\|think\|>`, `<\|/think\|>|<\|end\|>`, false),
	// gpt-oss, with its special tokens and without.
	between(`(?:<\|start\|>assistant)?<\|channel\|>analysis`, `(?:<\|start\|>assistant)?<\|channel\|>final\s*(?:<\|constrain\|>\w*)?<\|message\|>`, false),
	between(`analysis\p{Lu}`, `assistantfinal`, true),
	between(`Here is my thought process:`, `Here is my response:`, true), // Granite
	between(`Here are my reasoning steps:`, `\[BEGIN FINAL RESPONSE\]`, true),
	element(`thoughts?`, true), element(`reasoning`, true), element(`scratchpad`, true), element(`inner_monologue`, true),
}

var (
	// Special tokens that frame an answer.
	framing = lazy.Regexp(`^\s*<\|(?:START_RESPONSE|START_TEXT|begin_of_solution|content)\|>|` +
		`(?:\s*(?:<\|(?:END_RESPONSE|END_TEXT|end_of_solution|im_end|eot_id|endoftext|return|end)\|>|<end_of_turn>|<｜end▁of▁sentence｜>|\[END FINAL RESPONSE\]))+\s*$`)
	// Elements that do so after reasoning.
	wrapping = lazy.Regexp(`(?s)^<(?:answer|response|final)>(.*)</(?:answer|response|final)>$`)
)

// WithoutThoughts returns the text without the model's reasoning. Reasoning that does not end takes the rest of the text
// with it. A text that only speaks of such marks, or shows them as code, is returned as it is.
func WithoutThoughts(text string) string {
	answer, marked := text, strings.ContainsAny(text, markStarts)
	for _, m := range reasoning {
		if marked || m.leading && m.open.MatchString(answer) { // most answers are spared the other searches
			answer = m.cut(answer)
		}
	}
	thought := answer != text
	if marked {
		answer = framing.ReplaceAllString(answer, "")
	}
	if answer == text {
		return text
	}
	if answer = strings.TrimSpace(answer); thought {
		answer = strings.TrimSpace(wrapping.ReplaceAllString(answer, "$1"))
	}
	return answer
}

// Blank reports whether a reader would see nothing of the text.
func Blank(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsSpace(r) && !unicode.In(r, unicode.Cc, unicode.Cf) })
}

// cut removes what the marks enclose.
func (m marks) cut(text string) string {
	opens, ends := find(m.open, text), find(m.end, text)
	if len(opens)+len(ends) == 0 {
		return text
	}
	if m.leading {
		return m.cutLeading(text, opens, ends)
	}
	var kept strings.Builder
	from, code := 0, codeIn(text)
	named := false // the last opening mark was spoken of, and so is the one that ends it
	for len(opens)+len(ends) > 0 {
		if len(opens) == 0 || len(ends) > 0 && ends[0].from < opens[0].from {
			end := ends[0]
			if ends = ends[1:]; !named && end.from >= from && !code.has(end.from) && !mentioned(text, end) {
				kept.Reset() // the chat template wrote the opening mark
				from = end.to
			}
			named = false
			continue
		}
		open := opens[0]
		if opens = opens[1:]; open.from < from {
			continue
		}
		end, closed := closing(text, ends)
		if named = code.has(open.from) || spokenOf(text, open, end, closed, from > 0); named {
			continue
		}
		kept.WriteString(text[from:open.from])
		if !closed {
			return kept.String()
		}
		for from = end.to; len(ends) > 0 && ends[0].from < from; {
			ends = ends[1:]
		}
		code = code.after(text, from)
	}
	return kept.String() + text[from:]
}

// spokenOf reports whether a text speaks of an opening mark. end is the mark that would close it, if there is one.
// thinks says that the text has had reasoning between such marks, so that a short thought is no placeholder.
func spokenOf(text string, open, end span, closed, thinks bool) bool {
	inner := ""
	if closed {
		inner = text[open.to:max(open.to, end.from)]
	}
	before, _ := utf8.DecodeLastRuneInString(text[:open.from])
	after, _ := utf8.DecodeRuneInString(text[open.to:])
	switch {
	case sentenceGoesOn(text, open) && (!closed || mentioned(text, end)):
		return true
	case Blank(text[:open.from]):
		return false
	case quoted(text, open), strings.ContainsRune(".,;:!?)", after), !closed && open.to == len(text):
		return true
	case !closed:
		return before == ' ' && midSentence(text, open) && !unicode.IsLetter(after)
	case quoted(text, span{open.from, end.to}), !Blank(inner) && !strings.ContainsFunc(inner, alphanumeric): // as in a list of marks
		return true
	}
	placeholder := !thinks && len(inner) <= maxPlaceholder && !strings.ContainsAny(inner, "\n0123456789") // <think>your thoughts</think>
	return before == ' ' && midSentence(text, open) && (placeholder || mentioned(text, end))
}

const maxPlaceholder = 30 // bytes

func (marks) cutLeading(text string, opens, ends []span) string {
	if len(opens) == 0 || !Blank(text[:opens[0].from]) {
		return text
	}
	end, closed := closing(text, ends)
	switch {
	case sentenceGoesOn(text, opens[0]) && (!closed || mentioned(text, end)):
		return text
	case closed:
		return text[end.to:]
	case text[opens[0].from] == '<':
		return ""
	}
	return text // without their counterpart, words are only words
}

// maxMentions bounds the search for the mark that ends reasoning.
const maxMentions = 64

// closing returns the mark that ends reasoning, which may itself speak of that mark.
func closing(text string, ends []span) (end span, ok bool) {
	for _, end = range ends[:min(len(ends), maxMentions)] {
		if !mentioned(text, end) {
			break
		}
	}
	return end, len(ends) > 0
}
