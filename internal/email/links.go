package email

import (
	"strings"

	"github.com/seat-tenure/tenure/internal/links"
)

// exposed returns the bytes of a file to store. A forwarded message can hold a decision link in an encoding where the
// store would not see it, but an agent would. Then only its text is kept, in which the store finds the link.
func exposed(f Enclosure) []byte {
	for _, text := range forwarded(f, 0) {
		if _, found := links.Strip([]byte(text)); found != nil {
			return []byte(text)
		}
	}
	return f.Data
}

// forwarded returns the texts of a file that is a message, and of the messages in it.
func forwarded(f Enclosure, depth int) (texts []string) {
	const maxForwards = 3
	if depth == maxForwards || f.Type != "message/rfc822" && !strings.HasSuffix(strings.ToLower(f.Name), ".eml") {
		return nil
	}
	c := ParseContent(Heading{}, f.Data)
	texts = []string{c.Text}
	for _, inner := range c.Files {
		texts = append(texts, forwarded(inner, depth+1)...)
	}
	return texts
}
