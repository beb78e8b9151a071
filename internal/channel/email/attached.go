package email

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/mail/links"
)

// maxForwards bounds how often the same bytes are decoded.
const maxForwards = 3

const restLeftOut = "[the rest of this forwarded message is left out, because it is too large or too deeply nested]"

// openAttached replaces each attached message by its readable form, and adds the files in it. Files that people
// attached come before embedded ones, because the store takes only the first.
func openAttached(files []Enclosure, s *spent) []Enclosure {
	var attached, inner, embedded []Enclosure
	for _, f := range files {
		if isMessage(f) {
			fw := forwards{spent: s}
			fw.read(f, 0)
			f.Data = fw.readable()
			inner, embedded = append(inner, fw.files...), append(embedded, fw.embedded...)
		}
		if f.Embedded {
			embedded = append(embedded, f)
		} else {
			attached = append(attached, f)
		}
	}
	return slices.Concat(attached, inner, embedded)
}

func isMessage(f Enclosure) bool {
	return f.Type == "message/rfc822" || f.Type == "message/global" || strings.HasSuffix(strings.ToLower(f.Name), ".eml")
}

// forwards is what has been found in an attached message, and in the messages within it.
type forwards struct {
	spent           *spent
	texts           []string // without their tokens
	files, embedded []Enclosure
	tokens          []links.Token
	partial         bool // some of it has not been read
}

// read takes in a message. within is the number of attached messages around it.
func (fw *forwards) read(f Enclosure, within int) {
	if within == maxForwards {
		fw.partial = true
		return
	}
	w := walker{spent: fw.spent, forwarded: true}
	text := tidy(w.part(f.Data, "text/plain", f.depth+1))
	fw.partial = fw.partial || w.tooLarge
	header := ""
	if w.headers <= maxHeaders { // which bounds the work of decoding them
		header = readableHeader(f.Data)
	}
	fw.texts = append(fw.texts, links.Without(header+text))
	fw.scan([]byte(header))
	for _, text := range w.texts {
		fw.scan([]byte(tidy(text)))
	}
	for _, inner := range slices.Concat(w.files, w.embedded) {
		fw.scan(inner.Data)
		fw.scan([]byte(inner.Name))
		switch {
		case isMessage(inner):
			fw.read(inner, within+1)
		case inner.Embedded:
			fw.embedded = append(fw.embedded, inner)
		default:
			inner.Embedded = true
			fw.files = append(fw.files, inner)
		}
	}
}

func (fw *forwards) scan(data []byte) {
	_, found := links.Strip(data)
	fw.tokens = append(fw.tokens, found...)
}

// readableHeader returns the fields that a client shows, as the header of a message in plain text.
func readableHeader(raw []byte) string {
	fields, _ := splitHeader(raw)
	var out strings.Builder
	for _, name := range []string{"From", "Date", "To", "Cc", "Subject"} {
		if value := oneLine(decodeWords(fields.Get(name)), maxSubject); value != "" {
			out.WriteString(name + ": " + value + "\n")
		}
	}
	return out.String() + "Content-Type: text/plain; charset=utf-8\n\n"
}

// readable returns a message in plain text that has all the texts. It ends with the tokens of the decision links that
// were anywhere in them or their files, in any encoding, so that the store finds and revokes them all.
func (fw *forwards) readable() []byte {
	text := fw.texts
	if fw.partial {
		text = append(text, restLeftOut)
	}
	slices.Sort(fw.tokens)
	for _, token := range slices.Compact(fw.tokens) {
		text = append(text, "("+string(token)+")")
	}
	return []byte(tidy(strings.Join(text, "\n\n")))
}
