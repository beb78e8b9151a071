package events

import "github.com/seat-tenure/tenure/internal/lib/shorten"

// Shorten returns a text of at most that many bytes. It keeps the beginning of a longer one,
// and twice as much of the end, where programs say what went wrong.
func Shorten(text string, most int) string {
	const gap = " … "
	if len(text) <= most {
		return text
	}
	begin := (most - len(gap)) / 3
	return shorten.Middle(text, begin, gap, most-len(gap)-begin)
}
