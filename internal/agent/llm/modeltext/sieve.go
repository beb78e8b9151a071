package modeltext

import (
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// maxDoubt is how many bytes may be in doubt. Past it nothing more is shown, so that no text takes quadratic time.
const maxDoubt = 16 << 10

// Sieve finds what can be shown of an answer while it is being written. It holds back whatever is or may become
// reasoning or a call, so it errs where WithoutThoughts and HasCall would let a text pass; Finish makes up for that.
type Sieve struct {
	thoughts thoughtSieve
	calls    callSieve
	shown    strings.Builder
}

// NewSieve returns the Sieve of one answer. thinking says that the answer begins within reasoning, because the chat
// template has written the opening mark.
func NewSieve(tools []Tool, thinking bool) *Sieve {
	return &Sieve{thoughts: thoughtSieve{unopened: thinking}, calls: callSieve{tools: tools}}
}

// Add takes a piece, and returns the text to show. If reset is true, what was shown before is to be discarded first.
func (s *Sieve) Add(piece string) (text string, reset bool) {
	if text, reset = s.thoughts.add(piece); reset {
		s.calls, reset = callSieve{tools: s.calls.tools}, s.shown.Len() > 0
		s.shown.Reset()
	}
	text = s.calls.add(text)
	s.shown.WriteString(text)
	return text, reset
}

// Finish returns what makes the text that was shown the reply.
func (s *Sieve) Finish(reply string) (text string, reset bool) {
	if rest, continues := strings.CutPrefix(reply, s.shown.String()); continues {
		return rest, false
	}
	if strings.TrimSpace(s.shown.String()) == reply {
		return "", false
	}
	return reply, true
}

// BeginsThinking reports whether a whole answer ends reasoning that it did not open.
func BeginsThinking(answer string) bool {
	if !strings.ContainsAny(answer, markStarts) {
		return false
	}
	at, _, opens := firstMark(answer, false)
	return at.to > 0 && !opens && !Blank(answer[:at.from]) && !Blank(answer[at.to:]) && !mentioned(answer, at) && !codeIn(answer).has(at.from)
}

// markStarts are the characters with which marks begin, except some that count only where an answer does.
const markStarts = "<[◁"

// partialMark matches the end of a text that more text could make a mark, of reasoning or of a call.
var partialMark = lazy.Regexp(`(?s)(?:<[\w:/-]*(?:\||\s+\w*)?|<[|｜].{0,64}|[\[◁✿][\w/]*|` + "`{1,3}\\w*" + `)$`)

// lookAhead is how many bytes after a mark tell whether it is only mentioned.
const lookAhead = 3

// thoughtSieve removes reasoning.
type thoughtSieve struct {
	unopened bool   // reasoning goes on until any mark that ends some
	within   *marks // of the reasoning that goes on
	thought  bool   // some has ended
	begun    bool   // text has passed
	stuck    bool
	held     string
}

func (t *thoughtSieve) add(piece string) (text string, reset bool) {
	t.held += piece
	for again := !t.stuck; again; {
		var more string
		var discard bool
		if t.within != nil || t.unopened {
			again = t.skip()
		} else if more, discard, again = t.pass(); discard {
			text, reset = "", true
		}
		text += more
	}
	if t.stuck = t.stuck || len(t.held) > maxDoubt; t.stuck {
		t.held = ""
	}
	return text, reset
}

// skip drops reasoning, and reports whether it has ended.
func (t *thoughtSieve) skip() (ended bool) {
	const kept = 128 // bytes, for a mark that is split and the words before it
	for i := range reasoning {
		m := &reasoning[i]
		if m != t.within && (!t.unopened || m.leading) {
			continue
		}
		for _, end := range find(m.end, t.held) {
			if len(t.held) < end.to+lookAhead {
				return false
			}
			if !mentioned(t.held, end) {
				t.held, t.within, t.unopened, t.thought = t.held[end.to:], nil, false, true
				return true
			}
			t.stuck = true // whether this one counts depends on those that follow
		}
	}
	t.held = t.held[max(0, len(t.held)-kept):]
	return false
}

// pass returns the text up to the next mark. again says that there is more to look at.
func (t *thoughtSieve) pass() (text string, reset, again bool) {
	if !t.begun && t.thought {
		t.held = strings.TrimLeftFunc(t.held, unicode.IsSpace)
	}
	upTo := len(t.held)
	if !t.begun || strings.ContainsAny(t.held, markStarts) {
		at, m, opens := firstMark(t.held, !t.begun)
		switch {
		case opens:
			text, t.held, t.within = t.held[:at.from], t.held[at.to:], m
			if t.begun = t.begun || !Blank(text); !t.begun {
				text = ""
			}
			return text, false, true
		case m != nil && len(t.held) >= at.to+lookAhead: // all so far was reasoning, or the mark is only mentioned
			t.unopened, t.begun = true, false
			return "", true, true
		case m != nil:
			return "", false, false
		}
		if partial := partialMark.FindStringIndex(t.held); partial != nil {
			upTo = partial[0]
		}
	}
	if !t.begun && (Blank(t.held[:upTo]) || mayLead(t.held)) {
		return "", false, false
	}
	text, t.held, t.begun = t.held[:upTo], t.held[upTo:], true
	return text, false, false
}

// firstMark returns the first mark in a text that opens or ends reasoning; m is nil if there is none. start says that
// the text is where the answer begins.
func firstMark(text string, start bool) (at span, m *marks, opens bool) {
	for i := range reasoning {
		r := &reasoning[i]
		if r.leading && !start {
			continue
		}
		if found := r.open.FindStringIndex(text); found != nil && (m == nil || found[0] < at.from) && (!r.leading || Blank(text[:found[0]])) {
			at, m, opens = span{found[0], found[1]}, r, true
		}
		if found := r.end.FindStringIndex(text); found != nil && (m == nil || found[0] < at.from) && !r.leading {
			at, m, opens = span{found[0], found[1]}, r, false
		}
	}
	return at, m, opens
}

// mayLead reports whether more text could make the beginning of an answer a mark in words.
func mayLead(text string) bool {
	text = strings.TrimLeftFunc(text, func(r rune) bool { return Blank(string(r)) })
	return slices.ContainsFunc(reasoning, func(m marks) bool {
		words, _ := m.open.LiteralPrefix()
		return m.leading && strings.HasPrefix(words, text)
	})
}

var (
	// callSign matches what every call has near its beginning, unless it has a callMark. A group is a name, which counts
	// if it is a tool's.
	callSign = lazy.Regexp(`\{\s*["']|` + namePattern + `(?:\s*with(?: \w+)?:?|\[ARGS\]|:)?\s*[({]|<` + namePattern + `[\s>]|Action:\s*` + namePattern + `\s`)
	// openBrace matches the end of a text that may become JSON.
	openBrace = lazy.Regexp(`\{\s*$`)
)

// callSieve holds back what looks like a call to the end of its paragraph, and a call for good.
type callSieve struct {
	tools  []Tool
	before string // the end of the line that has passed
	held   string
	doubt  bool // held begins like a call
	stuck  bool
}

func (c *callSieve) add(piece string) (text string) {
	if c.stuck {
		return ""
	}
	for c.held += piece; !c.doubt || strings.Contains(piece, "\n"); {
		upTo := c.cleared()
		if upTo == 0 {
			break
		}
		text, c.before, c.held = text+c.held[:upTo], c.before+c.held[:upTo], c.held[upTo:]
		c.before = c.before[max(strings.LastIndexByte(c.before, '\n')+1, len(c.before)-100):]
	}
	c.stuck = c.stuck || len(c.held) > maxDoubt
	return text
}

// cleared returns how much of the held text is no call.
func (c *callSieve) cleared() int {
	if c.doubt {
		end := strings.LastIndex(c.held, "\n\n")
		if end < 0 || strings.Count(c.held[:end], "{") > strings.Count(c.held[:end], "}") {
			return 0
		}
		if c.stuck = len(callsIn(c.before+c.held[:end], c.tools)) > 0 || wholeCall.MatchString(c.held[:end]); c.stuck {
			return 0
		}
		c.doubt = false
		return end + 2
	}
	upTo := len(c.held)
	if line := c.held[strings.LastIndexByte(c.held, '\n')+1:]; (c.before == "" || line != c.held) && c.mayName(line) {
		upTo -= len(line)
	}
	text := c.before + c.held
	if !strings.ContainsAny(c.held, callChars) && !strings.Contains(c.before, "to=") && !strings.Contains(text, "Action:") {
		return upTo
	}
	for _, tail := range []*lazy.Pattern{partialMark, openBrace} {
		if at := tail.FindStringIndex(c.held); at != nil {
			upTo = min(upTo, at[0])
		}
	}
	for _, at := range slices.Concat(callMark.FindAllStringSubmatchIndex(text, -1), callSign.FindAllStringSubmatchIndex(text, -1)) {
		if at[1] > len(c.before) && c.counts(text, at) {
			upTo, c.doubt = min(upTo, max(0, at[0]-len(c.before))), true
		}
	}
	return upTo
}

// counts reports whether a match has no name, or that of a tool. After another word, a brace counts by itself.
func (c *callSieve) counts(text string, match []int) bool {
	for i := 2; i < len(match); i += 2 {
		if match[i] >= 0 && text[match[1]-1] != '{' {
			return slices.ContainsFunc(c.tools, func(t Tool) bool { return t.goesBy(text[match[i]:match[i+1]]) })
		}
	}
	return true
}

// mayName reports whether a line so far is the beginning of the name of a server's tool.
func (c *callSieve) mayName(line string) bool {
	return line != "" && slices.ContainsFunc(c.tools, func(t Tool) bool { return strings.Contains(t.Name, "__") && strings.HasPrefix(t.Name, line) })
}
