package documents

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/JohannesKaufmann/dom"
	"github.com/JohannesKaufmann/html-to-markdown/v2/converter"
	"github.com/JohannesKaufmann/html-to-markdown/v2/marker"
	"golang.org/x/net/html"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const (
	maxColumnSpan = 1000 // as in browsers
	maxHeaderRows = 4
	maxDataCell   = 1000 // bytes; a longer cell with a heading or a table in it is a part of the page's layout
)

var errTooManyCells = fmt.Errorf("its tables have more than %d cells; divide it into several documents", maxTags)

// A tableWriter writes the tables of one page. The converter's own plugin puts merged cells into wrong columns, and gives up
// the columns of a table that has a list.
type tableWriter struct {
	cells, bytes int   // so far, with each copy of a merged cell
	err          error // once it is set, nothing more is written
}

func (t *tableWriter) render(ctx converter.Context, w converter.Writer, table *html.Node) converter.RenderStatus {
	rows := rowsOf(table)
	texts := map[*html.Node]string{nil: ""}

	var lines [][]string
	for _, row := range t.layOut(rows) {
		line := make([]string, len(row))
		for i, cell := range row {
			if _, done := texts[cell]; !done {
				texts[cell] = cellText(ctx, cell)
			}
			line[i] = texts[cell]
			t.bytes += len(line[i])
		}
		lines = append(lines, line)
	}
	if t.bytes > maxText {
		t.err = errTooMuchText
	}
	if t.err != nil {
		return converter.RenderSuccess
	}

	for _, caption := range outermost(table, named("caption", "tr")) {
		if caption.Data == "caption" {
			fmt.Fprint(w, "\n\n", cellText(ctx, caption))
		}
	}
	if len(lines) > 0 && len(lines[0]) > 0 {
		writeTable(w, lines, headerRows(rows))
	}
	fmt.Fprint(w, "\n\n")

	return converter.RenderSuccess
}

// layOut returns the cell that covers each slot, as a browser places them, or nil for a slot without one. All rows have one
// length. It leaves out the last columns if no cell begins in them.
func (t *tableWriter) layOut(rows []*html.Node) [][]*html.Node {
	grid := make([][]*html.Node, len(rows))
	width := 0

	for y, row := range rows {
		x := 0
		for _, cell := range cellsOf(row) {
			for x < len(grid[y]) && grid[y][x] != nil {
				x++
			}
			width = max(width, x+1)

			end := x + min(max(spanOf(cell, "colspan"), 1), maxColumnSpan)
			for below := range heightOf(cell, rows[y:]) {
				if !t.fill(&grid[y+below], x, end, cell) {
					return nil
				}
			}
			x = end
		}
	}

	for y := range grid {
		if !t.fill(&grid[y], width, width, nil) {
			return nil
		}
		grid[y] = grid[y][:width]
	}

	return grid
}

// fill puts a cell into the slots from one column up to another, and reports whether the page is within its limits.
func (t *tableWriter) fill(row *[]*html.Node, from, to int, cell *html.Node) bool {
	t.cells += to - min(from, len(*row))
	if t.cells > maxTags {
		t.err = errTooManyCells
	}
	if t.err != nil {
		return false
	}

	*row = append(*row, make([]*html.Node, max(to-len(*row), 0))...)
	for x := from; x < to; x++ {
		(*row)[x] = cell
	}

	return true
}

// heightOf returns how many rows a cell of the first covers. A span ends with its group of rows, and 0 means all of those.
func heightOf(cell *html.Node, rows []*html.Node) int {
	span := spanOf(cell, "rowspan")
	height := 1
	for height != span && height < len(rows) && rows[height].Parent == rows[0].Parent {
		height++
	}

	return height
}

var leadingNumber = lazy.Regexp(`^\+?\d{1,9}`)

func spanOf(cell *html.Node, key string) int {
	n, err := strconv.Atoi(leadingNumber.FindString(attribute(cell, key)))
	if err != nil {
		return 1
	}

	return n
}

// rowsOf returns a table's own rows, in the order in which they are shown.
func rowsOf(table *html.Node) []*html.Node {
	rank := map[*html.Node]int{}
	for _, group := range dom.AllChildElements(table) {
		if group.Data == "tfoot" {
			rank[group] = 1
		}
	}

	rows := outermost(table, named("tr"))
	if i := slices.IndexFunc(rows, func(row *html.Node) bool { return row.Parent.Data == "thead" }); i >= 0 {
		rank[rows[i].Parent] = -1
	}
	slices.SortStableFunc(rows, func(a, b *html.Node) int { return rank[a.Parent] - rank[b.Parent] })

	return rows
}

func cellsOf(row *html.Node) []*html.Node { return outermost(row, named("td", "th")) }

// headerRows returns how many rows name the columns. Markdown needs at least one.
func headerRows(rows []*html.Node) int {
	isValue := func(cell *html.Node) bool { return cell.Data == "td" && hasText(cell) }
	hasGroups := len(rows) > 0 && slices.ContainsFunc(cellsOf(rows[0]), func(cell *html.Node) bool { return spanOf(cell, "colspan") > 1 })
	body := slices.IndexFunc(rows, func(row *html.Node) bool {
		if row.Parent.Data == "thead" {
			return false
		}

		cells := cellsOf(row)
		namesGroup := row != rows[0] && (len(cells) == 1 || rows[0].Parent.Data == "thead")
		// Its values may be empty, or pictures. Below a group of columns, several names are those of the columns.
		namesColumns := hasGroups && len(cells) > 1 && cells[1].Data == "th"
		namesRow := row != rows[0] && len(cells) > 0 && cells[0].Data == "th" && cells[len(cells)-1].Data == "td"

		return namesGroup || namesRow && !namesColumns || slices.ContainsFunc(cells, isValue)
	})
	if body < 1 || body > maxHeaderRows {
		return 1
	}

	return body
}

var cellBreaks = lazy.Regexp(`\s*[\n` + string(marker.MarkerCodeBlockNewline) + `]+`)

func cellText(ctx converter.Context, cell *html.Node) string {
	var b bytes.Buffer
	ctx.RenderChildNodes(ctx, &b, cell)

	return cellBreaks.ReplaceAllString(strings.ReplaceAll(strings.TrimSpace(b.String()), "|", `\|`), "<br />")
}

// writeTable joins the first rows into one header, so that whoever cuts the table can repeat all names of a column.
func writeTable(w converter.Writer, lines [][]string, headers int) {
	if headers == 1 && len(lines) > 1 && strings.Join(lines[0], "") == "" { // editors write such a row if the header is turned off
		lines = lines[1:]
	}

	header := make([]string, len(lines[0]))
	for x := range header {
		var names []string
		for _, line := range lines[:headers] {
			if line[x] != "" {
				names = append(names, line[x])
			}
		}
		header[x] = strings.Join(slices.Compact(names), ": ")
	}

	fmt.Fprintf(w, "\n\n| %s |\n|%s", strings.Join(header, " | "), strings.Repeat("---|", len(header)))
	for _, line := range lines[headers:] {
		fmt.Fprintf(w, "\n| %s |", strings.Join(line, " | "))
	}
}

// unwrapLayout makes plain blocks of a table that only arranges the parts of a page.
func unwrapLayout(table *html.Node) {
	rows := rowsOf(table)

	var cells []*html.Node
	for _, row := range rows {
		cells = append(cells, cellsOf(row)...)
	}

	hasSections := func(n *html.Node) bool { return dom.ContainsNode(n, named("table", "pre", "h1", "h2", "h3", "h4")) }
	isArticle := func(cell *html.Node) bool { return hasSections(cell) && len(dom.CollectText(cell)) > maxDataCell }
	isStrip := len(rows) == 1 || len(rows) == len(cells)
	arranges := attribute(table, "role") == "presentation" && isStrip || isStrip && hasSections(table) || slices.ContainsFunc(cells, isArticle)
	if !arranges || slices.ContainsFunc(cells, named("th")) {
		return
	}

	for _, n := range append(rows, table) {
		n.Data = "div"
	}
	for _, cell := range cells {
		cell.Data = "span"
		cell.AppendChild(textNode(" "))
	}
}
