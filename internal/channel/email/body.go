package email

import (
	"bytes"
	"cmp"
	"iter"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/emersion/go-message/textproto"

	"github.com/seat-tenure/tenure/internal/lib/charsets"
)

// Limits of a message. One that is past them is refused. The messages that it forwards get only what it leaves of them.
const (
	maxMessage = 64 << 20
	maxText    = 256 << 10 // without its history; even escaped, it fits a mail
	maxMarkup  = 4 << 20   // of all text parts, with their history and HTML
	maxHeaders = 1 << 20   // of all parts
	maxParts   = 500
	maxDepth   = 16
)

// How much an agent gets of the beginning of a history, and of its end.
const (
	maxQuoted    = 8 << 10
	maxQuotedEnd = 4 << 10
)

// Content is what the body of a message holds.
type Content struct {
	Text     string // what the sender wrote
	Quoted   string // the history that the sender's client added
	Files    []Enclosure
	TooLarge bool // the text or the structure is past a limit, so the rest is incomplete
}

// An Enclosure is a file in a message. Its name and type are the sender's.
type Enclosure struct {
	Name, Type string
	Charset    string // as its type declares it
	Data       []byte
	Embedded   bool // the sender did not attach it herself: it is a logo in a signature, say, or in an attached message

	depth int // of its part
}

// contentType returns the file's media type with its character set.
func (f Enclosure) contentType() string {
	if f.Charset == "" {
		return f.Type
	}
	return f.Type + "; charset=" + strconv.Quote(f.Charset)
}

// ParseContent reads a whole message, whose heading is h. Embedded files come last. An attached message is
// opened; see openAttached.
func ParseContent(h Heading, raw []byte) Content {
	w := walker{spent: new(spent)}
	text := tidy(w.part(raw, "text/plain", 0))
	c := Content{Text: text, Files: slices.Concat(w.files, w.embedded)}
	if h.quotes {
		c.Text, c.Quoted = splitHistory(text)
		c.Quoted = shortHistory(c.Quoted)
	}
	c.TooLarge = w.tooLarge || len(c.Text) > maxText
	if !pastLimit(c) {
		c.Files = openAttached(c.Files, w.spent)
	}
	return c
}

// spent counts towards the limits of a message. Its forwards share it, so that nesting them gains a sender nothing.
type spent struct{ parts, headers, markup int }

// A walker collects the texts and files of a message, or of one that is forwarded in it.
//
// The library enmime does not fit. It converts the bytes of attached text files, reads unlabelled UTF-8 as Windows-1252, and
// drops the HTML after an inline picture and the numbers of a list.
type walker struct {
	*spent
	files, embedded []Enclosure
	texts           []string // of all text parts, also of alternatives that nobody is shown
	tooLarge        bool     // it has stopped at a limit
	forwarded       bool
}

// part returns the text of one part.
func (w *walker) part(raw []byte, defaultType string, depth int) string {
	w.parts++
	if w.tooLarge || w.parts > maxParts || w.headers > maxHeaders || depth > maxDepth {
		w.tooLarge = true
		return ""
	}
	fields, body := splitHeader(raw)
	header := len(raw) - len(body)
	w.headers += min(header, maxHeader)
	if w.forwarded && header > maxHeader { // the ignored fields may say how a link is encoded
		w.tooLarge = true
		return ""
	}
	mediaType, params := parseParameters(fields.Get("Content-Type"))
	if !strings.Contains(mediaType, "/") {
		mediaType = defaultType
	}
	if strings.HasPrefix(mediaType, "multipart/") {
		if parts := splitParts(body, params.text("boundary")); len(parts) > 0 {
			return w.multipart(mediaType, parts, depth)
		}
		mediaType = "text/plain" // better than nothing
	}
	disposition, shown := parseParameters(fields.Get("Content-Disposition"))
	name := cmp.Or(shown.text("filename"), params.text("name"))
	data := decodeTransfer(body, fields.Get("Content-Transfer-Encoding"))
	if (mediaType == "text/plain" || mediaType == "text/html") && disposition != "attachment" && (name == "" || depth == 0) {
		text := w.text(mediaType, params, data)
		w.texts = append(w.texts, text)
		return text
	}
	w.file(fields, Enclosure{Name: name, Type: mediaType, Charset: params.text("charset"), Data: data, depth: depth}, disposition)
	return ""
}

func (w *walker) multipart(mediaType string, parts [][]byte, depth int) string {
	defaultType := "text/plain"
	switch mediaType {
	case "multipart/digest":
		defaultType = "message/rfc822"
	case "multipart/signed":
		parts = parts[:1]
	}
	var texts []string
	for _, raw := range parts { // also every alternative: Apple Mail puts files into the one in HTML
		if text := w.part(raw, defaultType, depth+1); strings.TrimSpace(text) != "" {
			texts = append(texts, text)
		}
	}
	if mediaType == "multipart/alternative" && len(texts) > 0 {
		return texts[0] // the plainest
	}
	return strings.Join(texts, "\n")
}

func (w *walker) text(mediaType string, params parameters, data []byte) string {
	if w.markup += len(data); w.markup > maxMarkup {
		w.tooLarge = true
		return ""
	}
	charset := withoutComments(params.text("charset"))
	if mediaType == "text/html" {
		if charset == "" {
			charset = charsets.OfHTML(data)
		}
		return htmlToText(charsets.DecodeLossy(data, charset))
	}
	text := strings.ReplaceAll(charsets.DecodeLossy(data, charset), "\r\n", "\n")
	if strings.EqualFold(params["format"], "flowed") {
		return unflow(text, strings.EqualFold(params["delsp"], "yes"))
	}
	return text
}

func (w *walker) file(fields textproto.Header, f Enclosure, disposition string) {
	if f.Name == "" && isMessage(f) {
		f.Name = "message.eml"
	}
	if f.Embedded = disposition != "attachment" && fields.Has("Content-Id"); f.Embedded {
		w.embedded = append(w.embedded, f)
	} else {
		w.files = append(w.files, f)
	}
}

// splitParts returns up to maxParts+1 parts of a multipart body. Unlike the libraries' readers it copies nothing, and
// neither a malformed part nor a missing last boundary hides the others.
func splitParts(body []byte, boundary string) (parts [][]byte) {
	if boundary == "" {
		return nil
	}
	delimiter, start := "--"+boundary, -1
	for at, line := range linesWith(body, delimiter) {
		rest := bytes.TrimSpace(line[len(delimiter):])
		if len(rest) > 0 && string(rest) != "--" {
			continue
		}
		if start >= 0 {
			parts = append(parts, bytes.TrimSuffix(bytes.TrimSuffix(body[start:at], []byte("\n")), []byte("\r")))
		}
		if start = at + len(line); len(rest) > 0 { // some clients use a boundary again inside, so more may follow
			start = -1
		}
		if len(parts) > maxParts {
			return parts
		}
	}
	if start >= 0 {
		parts = append(parts, body[start:])
	}
	return parts
}

// linesWith iterates over the lines that begin with prefix, and their offsets. It searches for them, because each level of
// nesting reads the same bytes again, and they may be millions of empty lines.
func linesWith(text []byte, prefix string) iter.Seq2[int, []byte] {
	return func(yield func(int, []byte) bool) {
		next := []byte("\n" + prefix)
		for at := 0; ; {
			if !bytes.HasPrefix(text[at:], next[1:]) {
				i := bytes.Index(text[at:], next)
				if i < 0 {
					return
				}
				at += i + 1
			}
			line := text[at:]
			if i := bytes.IndexByte(line[len(prefix):], '\n'); i >= 0 {
				line = line[:len(prefix)+i+1]
			}
			if !yield(at, line) {
				return
			}
			at += len(line)
		}
	}
}

// unflow joins the lines of format=flowed text (RFC 3676).
func unflow(text string, deleteSpace bool) string {
	var out strings.Builder
	open, openDepth := false, 0
	for line := range strings.SplitSeq(text, "\n") {
		content := strings.TrimLeft(line, ">")
		depth := len(line) - len(content)
		content = strings.TrimPrefix(content, " ")
		if !open || depth != openDepth || content == "-- " {
			out.WriteString("\n" + line[:depth] + strings.Repeat(" ", min(depth, 1)))
		}
		if open, openDepth = strings.HasSuffix(content, " ") && content != "-- ", depth; open && deleteSpace {
			content = content[:len(content)-1]
		}
		out.WriteString(content)
	}
	return out.String()
}

// tidy removes control characters, spaces at the ends of lines, and runs of empty lines.
func tidy(text string) string {
	var out strings.Builder
	empty := true
	for line := range strings.SplitSeq(text, "\n") {
		line = strings.TrimRightFunc(strings.Map(func(r rune) rune {
			if r == '\ufeff' || r != '\t' && unicode.IsControl(r) {
				return -1
			}
			return r
		}, line), unicode.IsSpace)
		if line != "" || !empty {
			out.WriteString(line + "\n")
		}
		empty = line == ""
	}
	return strings.TrimRight(out.String(), "\n")
}
