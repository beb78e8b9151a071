package openapi

import (
	"errors"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/rest"
)

// DefaultToolSize is about 8,000 tokens, which each request to a model pays for.
const DefaultToolSize = 32 << 10

const (
	maxDescription   = 1 << 10
	shortDescription = 160
	anyDepth         = rest.MaxDepth
	tooLarge         = "the tool would be too large"
)

// A detail says how much of its schemas a tool keeps. Its depths are those of a position.
type detail struct {
	depth            int // values at this depth are left without their fields
	described        int // values below this depth lose their descriptions, and long lists of values
	descriptionBytes int
}

// details go from the most to the least. Descriptions go first, because they check nothing.
var details = []detail{
	{anyDepth, anyDepth, maxDescription},
	{anyDepth, anyDepth, shortDescription},
	{anyDepth, 3, shortDescription},
	{anyDepth, 1, shortDescription},
	{7, 1, shortDescription},
	{5, 1, shortDescription},
	{4, 1, shortDescription},
	{3, 1, shortDescription},
	{2, 1, shortDescription},
	{1, 1, shortDescription},
	{1, -1, shortDescription},
}

// fit builds an operation with the most detail that keeps it within the document's ToolSize.
func (d *Document) fit(build func(*inliner) (Import, error)) (one Import, err error) {
	for i, level := range details {
		// Merging removes much of what is written, so there is room for more than the result may have.
		in := &inliner{doc: d, detail: level, room: 8 * max(d.ToolSize, DefaultToolSize), open: map[string][]string{}, unread: map[string][]string{}}
		limit := min(d.ToolSize, rest.MaxSchema)
		if level.depth == 1 { // only the arguments themselves are left
			limit = rest.MaxSchema
			in.room = 8 * limit
		}

		one, err = build(in)
		if in.err != nil {
			err = in.err
		}
		if errors.Is(err, errTooLarge) || len(one.Args) > limit {
			continue
		}

		if i > 0 {
			one.warn("is shortened to %d KiB, which go into each request to the model; remove the arguments that the agent does not need, or keep more with --tool-kib", (len(one.Args)+1023)>>10)
		}
		one.noteOpenValues(Warning, in.unread)
		one.noteOpenValues(unchecked, in.open)

		return one, err
	}

	return Import{}, errTooLarge
}

func (i *Import) noteOpenValues(kind Kind, byReason map[string][]string) {
	for _, why := range keysOf(byReason) {
		i.Note(kind, "does not fully describe or check %s, because %s", firstFew(distinct(byReason[why])), why)
	}
}

func firstFew(names []string) string { return ListFirst(4, names) }

// ListFirst lists the first few names, and counts the rest.
func ListFirst(few int, names []string) string {
	if len(names) <= few {
		return strings.Join(names, ", ")
	}

	return fmt.Sprintf("%s and %d more", strings.Join(names[:few], ", "), len(names)-few)
}
