package records

import (
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// Limits on what is repeated above the rows of a table, in bytes.
const (
	maxIntro  = 500
	maxHeader = 1000
	minCell   = 12 // a cell is not shortened below this to make room for others
)

// A Table is where a table lies in a text. Its offsets ascend, and the tables of one text do not overlap.
type Table struct {
	Intro int // where the text that introduces it begins
	Head  int // where its header begins
	Rows  int // where its first row begins
	End   int

	rowEnd string // what each row ends with
}

// headerRule matches the line below the header of a table in Markdown, which may be in a list or a quote.
var headerRule = lazy.Regexp(`^[\s>]*\|?\s*:?-+:?\s*(\|\s*:?-+:?\s*)*\|?\s*$`)

// Tables finds the tables of a text in Markdown, including those that are written in HTML.
func Tables(text string) (all []Table) {
	done := 0
	for at := 0; at < len(text); {
		t, found := tableAt(text, at)
		if !found {
			at = after(text, at, "\n")
			continue
		}

		t.Intro = done + introStart(text[done:at])
		all = append(all, t)
		at = t.End
		done = t.End
	}

	return all
}

// after returns the offset behind the next mark, or the end of the text.
func after(text string, from int, mark string) int {
	if i := strings.Index(text[from:], mark); i >= 0 {
		return from + i + len(mark)
	}

	return len(text)
}

// tableAt returns the table that begins with the line at head.
func tableAt(text string, head int) (_ Table, found bool) {
	if rest := strings.TrimLeft(text[head:], " \t"); strings.HasPrefix(rest, "<table>") || strings.HasPrefix(rest, "<table ") {
		end := after(text, head, "</table>")
		return Table{Head: head, Rows: after(text[:end], head, "</tr>"), End: end, rowEnd: "</tr>"}, true
	}

	rule := after(text, head, "\n")
	rows := after(text, rule, "\n")
	hasCells := strings.Contains(text[head:rule], "|") && strings.Contains(text[rule:rows], "|")
	if !hasCells || !headerRule.MatchString(text[rule:rows]) {
		return Table{}, false
	}

	// Markdown requires a header, so converters write an empty one above a first row that has the names of the columns.
	if first := after(text, rows, "\n"); strings.Trim(text[head:rule], "| \t\r\n") == "" && strings.Contains(text[rows:first], "|") {
		rows = first
	}

	end := rows
	for line := range strings.Lines(text[rows:]) {
		if !strings.Contains(line, "|") {
			break
		}
		end += len(line)
	}

	return Table{Head: head, Rows: rows, End: end, rowEnd: "\n"}, true
}

// introStart returns where the introduction begins in the text before a table. That is the last two paragraphs, since a
// caption or a note often stands in between, but nothing above a heading and no more than maxIntro bytes.
func introStart(before string) int {
	earliest := len(before) - len(shorten.LastBytes(before, maxIntro))
	start := len(before)
	paragraphs := 0

	for at := start; at > 0; {
		end := at
		at = strings.LastIndexByte(before[:end-1], '\n') + 1
		line := strings.TrimSpace(before[at:end])

		switch {
		case at < earliest && paragraphs == 0: // of a long paragraph, the last words have to do
			return after(before[:end], earliest, " ")
		case at < earliest:
			return start
		case strings.HasPrefix(line, "#"):
			return at
		case line != "" && paragraphs == 2:
			return start
		case line != "":
			start = at
		case start == end && start < len(before):
			paragraphs++
		}
	}

	return start
}

// Header returns the lines with the names of the table's columns, without padding and in about maxHeader bytes at most.
func (t Table) Header(text string) string {
	header := text[t.Head:t.Rows]
	if t.rowEnd != "\n" {
		return Abridge(header, maxHeader) + "\n"
	}

	var names string
	for line := range strings.Lines(header) {
		if !headerRule.MatchString(line) {
			names = Abridge(line, maxHeader)
		}
	}
	columns := 1 + strings.Count(strings.Trim(names, ">| "), "|") - strings.Count(names, `\|`)

	return names + "\n|" + strings.Repeat("-|", min(max(columns, 1), maxHeader/minCell)) + "\n"
}

// RowAt returns the bounds of the row that has an offset, which must lie among the table's rows.
func (t Table) RowAt(text string, at int) (start, end int) {
	return t.rowStart(text, t.Rows, at), after(text[:t.End], at, t.rowEnd)
}

// rowStart returns where the last row begins between two offsets, or from if none does.
func (t Table) rowStart(text string, from, to int) int {
	if i := strings.LastIndex(text[from:to], t.rowEnd); i >= 0 {
		return from + i + len(t.rowEnd)
	}

	return from
}

// Abridge returns a row as one line of at most limit bytes. It shortens the longest cells first, so that every value
// stays in its column.
func Abridge(row string, limit int) string {
	row = oneLine(row)
	cells := strings.SplitN(row, "|", limit)

	for size := limit; len(row) > limit && size >= minCell; size = size * 3 / 4 {
		for i, cell := range cells {
			cells[i] = shorten.FitBytes(cell, size)
		}
		row = strings.Join(cells, "|")
	}

	return shorten.FitBytes(row, limit)
}
