package records

import (
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// maxRowStart is how many bytes are repeated of a row that had to be cut.
const maxRowStart = 200

// A Piece is a part of a text. The Texts of all pieces together are the whole.
type Piece struct {
	// Lead is what a reader needs who has not read the piece before: the introduction and the header of the table in
	// which this one begins. It is empty outside tables, and always under 2,000 bytes.
	Lead string
	Text string
}

// Pieces divides Markdown as shorten.Pieces does, but keeps a table together with its introduction. A table that is too
// long for that is cut between rows. Each Text has at most limit bytes, which must have room for a character.
func Pieces(text string, limit int) (pieces []Piece) {
	c := cutter{text: text, limit: limit, tables: Tables(text)}
	lead := ""

	for len(text)-c.at > limit {
		end, nextLead := c.cut()
		pieces = append(pieces, Piece{lead, text[c.at:end]})
		c.at = end
		lead = nextLead
	}

	return append(pieces, Piece{lead, text[c.at:]})
}

// A cutter walks through a text once. It keeps what it will repeat, so that no cut has to read back.
type cutter struct {
	text   string
	limit  int
	at     int     // where the next piece begins
	tables []Table // those that have not ended yet
	lead   string  // of tables[0], once that was cut
	row    string  // the abridged cells before at, if that is within a row
}

// cut returns where the next piece ends, and the Lead of the one after it.
func (c *cutter) cut() (end int, lead string) {
	window := c.text[c.at:min(len(c.text), c.at+c.limit+utf8.UTFMax)]
	end = c.at + len(shorten.Pieces(window, c.limit)[0])
	for len(c.tables) > 0 && c.tables[0].End <= end {
		c.tables = c.tables[1:]
		c.lead = ""
		c.row = ""
	}
	if len(c.tables) == 0 || end <= c.tables[0].Intro {
		return end, ""
	}

	switch t := c.tables[0]; {
	case t.End <= c.at+c.limit:
		return t.End, ""
	case t.Intro > c.at:
		return t.Intro, ""
	default:
		return c.cutTable(t, end)
	}
}

// cutTable cuts after the last row that fits. If none does, it cuts at end, as in prose.
func (c *cutter) cutTable(t Table, end int) (_ int, lead string) {
	if c.at+c.limit < t.Rows { // a very wide header
		return end, ""
	}
	if c.lead == "" {
		c.lead = c.text[t.Intro:t.Head] + t.Header(c.text)
	}
	if t.Head < c.at && c.at < t.Rows { // the end of a header would not explain any rows
		return t.Rows, c.lead
	}

	if start := t.rowStart(c.text, max(c.at, t.Rows), c.at+c.limit); start > c.at {
		c.row = ""
		return start, c.lead
	}

	c.row = Abridge(c.row+c.text[c.at:end], maxRowStart) + " "

	return end, c.lead + c.row
}
