package email

import (
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// maxMatched is how much of a line the patterns read, which bounds their time.
const maxMatched = 10 << 10

var (
	forwardRule = lazy.Regexp(`(?i)^(-{2,}.*(forward|weitergeleitet|transféré|reenviad|encaminhad|inoltrat|doorgestuurd|vidarebefordr|videresend|välitet|` +
		`przekazan|přeposlan|пересыла|переслан|перенаправ|iletilen|转发|轉寄|転送|전달).*--|` +
		`(begin forwarded|anfang der weitergeleiteten|début du message (réexpédié|transféré)|inicio del mensaje reenviado|inizio messaggio inoltrato|begin doorgestuurd).*:)$`)
	// pointsBelow matches what a sender says who has written her answers into the earlier message.
	pointsBelow = lazy.Regexp(`(?i)\b(below|inline|in-line|in (red|blue|green|bold|caps|capitals)|unten|im text|ci-dessous|en rouge|abajo|abaixo|` +
		`qui sotto|hieronder|nedan|nedenfor|poniżej|in rot|en rojo|in rosso|in het rood)\b|ниже|インライン|下記|下面|如下|아래`)
)

// splitHistory separates what the sender of a reply wrote from the history that the client added. In doubt a line stays
// in the text, since the history is cut short. So do quotes between the sender's own lines, a forwarded message, a quote
// that the sender points to, and one that is all there is.
func splitHistory(text string) (written, quoted string) {
	lines := strings.Split(text, "\n")
	plain := make([]string, len(lines))
	for i, line := range lines {
		plain[i] = visible(clip(line, maxMatched))
	}
	// History that begins later leaves a text that is refused anyway.
	searched := strings.Count(text[:min(len(text), maxText)], "\n") + 1
	rest := unmarkedHistory(lines, plain, searched)
	from, to := markedQuote(plain[:rest])
	above := plain[:min(from+1, searched, len(plain))] // with the rule that may begin the history
	if slices.ContainsFunc(above, forwardRule.MatchString) || slices.ContainsFunc(above, pointsBelow.MatchString) {
		return text, ""
	}
	join := func(a, b []string) string { return tidy(strings.Join(slices.Concat(a, b), "\n")) }
	written = join(lines[:from], lines[to:rest])
	if written == "" {
		return text, ""
	}
	return written, join(lines[from:to], lines[rest:])
}

// shortHistory returns as much of a history as an agent gets. An end without a quote mark is kept, because the sender
// may have written on there.
func shortHistory(quoted string) string {
	end := ""
	if lastLine := quoted[strings.LastIndexByte(quoted, '\n')+1:]; !strings.HasPrefix(lastLine, ">") {
		end = quoted[max(len(quoted)-maxQuotedEnd, 0):]
	}
	switch {
	case len(quoted) <= maxQuoted+len(end):
		return quoted
	case end == "":
		return clip(quoted, maxQuoted) + "\n[the rest of the history is left out]"
	}
	return clip(quoted, maxQuoted) + "\n[some of the history is left out]\n" + strings.ToValidUTF8(end, "")
}

// visible returns a line as patterns see it: without indentation and marks of direction, and with one kind of space.
func visible(line string) string {
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		switch {
		case unicode.Is(unicode.Cf, r):
			return -1
		case unicode.IsSpace(r):
			return ' '
		}
		return r
	}, line))
}

// skipEmpty returns the first line from i on that is not empty. It looks only as far as clients leave room.
func skipEmpty(plain []string, i int) int {
	for end := min(i+5, len(plain)); i < end && plain[i] == ""; {
		i++
	}
	return i
}

// isQuote reports whether line i has a quote mark. Gmail may wrap an attribution just before the > of its address.
func isQuote(plain []string, i int) bool {
	if i >= len(plain) || !strings.HasPrefix(plain[i], ">") && !strings.HasPrefix(plain[i], "|") {
		return false
	}
	return i == 0 || !strings.HasSuffix(plain[i], ":") || strings.HasPrefix(plain[i-1], ">") ||
		strings.LastIndexByte(plain[i-1], '<') <= strings.LastIndexByte(plain[i-1], '>')
}

// unmarkedHistory returns the line at which history without quote marks begins, or len(lines). Nothing shows where such
// history ends. It is looked for in the first searched lines.
func unmarkedHistory(lines, plain []string, searched int) int {
	for i := 0; i < searched; i++ {
		if isQuote(plain, i) {
			continue
		}
		start, end := i, i+copiedHeader(plain[i:])
		isHeader := end > i
		if !isHeader {
			start, end = i+1-attribution(plain[:i+1], false), i+1
		}
		if start == end {
			continue
		}
		body := skipEmpty(plain, end)
		if isQuote(plain, body) {
			i = end - 1
			continue
		}
		if leadsOn(tidy(strings.Join(lines[:start], "\n"))) || !isHeader && quotedByIndent(lines[body:]) {
			break
		}
		return start
	}
	return len(lines)
}

// leadsOn reports whether the sender's text goes on below what looks like history: she has only greeted so far, or
// introduces it herself.
func leadsOn(written string) bool {
	greeting := !strings.Contains(written, "\n") && strings.HasSuffix(written, ",")
	return greeting || strings.HasSuffix(written, ":")
}

// quotedByIndent reports whether the lines begin indented, and a later one is not. That one may be an answer.
func quotedByIndent(lines []string) bool {
	atMargin := func(line string) bool { return line != "" && line[0] != ' ' && line[0] != '\t' }
	return slices.IndexFunc(lines, atMargin) > 0
}

// markedQuote returns the lines of the last quote with its introduction, or an empty range at the end if it has none.
// So of the quotes between a sender's answers, none is taken: only the first has an introduction.
func markedQuote(plain []string) (from, to int) {
	to = len(plain)
	for to > 0 && !isQuote(plain, to-1) {
		to--
	}
	// A quote has one kind of mark. The sender's table below it has another.
	for from = to; from > 0 && (plain[from-1] == "" || isQuote(plain, from-1) && plain[from-1][0] == plain[to-1][0]); {
		from--
	}
	if from == to {
		return len(plain), len(plain)
	}
	if n := introduction(plain[:from]); n > 0 {
		return from - n, to
	}
	if introducesItself(plain[from:to]) {
		return from, to
	}
	return len(plain), len(plain)
}

// introduction returns how many of the last lines introduce a quote, as an attribution or as a header.
func introduction(plain []string) int {
	for n := min(12, len(plain)); n > 0; n-- {
		if copiedHeader(plain[len(plain)-n:]) == n {
			return n
		}
	}
	return attribution(plain, true)
}

// introducesItself reports whether a quote begins with its own introduction, as those of Apple Mail and Hotmail do.
func introducesItself(quote []string) bool {
	var inner []string
	for _, line := range quote[:min(len(quote), 20)] {
		inner = append(inner, strings.TrimLeft(line, "> "))
	}
	inner = inner[skipEmpty(inner, 0):]
	for n := 1; n <= min(3, len(inner)); n++ {
		if attribution(inner[:n], true) == n {
			return true
		}
	}
	return len(inner) > 0 && !forwardRule.MatchString(inner[0]) && copiedHeader(inner) > 0
}
