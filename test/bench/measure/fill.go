package measure

import (
	"fmt"
	"regexp"
	"strings"
)

// row is a row of a table in docs that quotes a figure: what it is, its name, and
// cells that are filled in.
var row = regexp.MustCompile("^\\| ([^|]*) \\| `([A-Za-z0-9/-]+)` \\|.*$")

// mark is a figure's name in a comment, which readers do not see, and its value.
var mark = regexp.MustCompile(`<!-- ([A-Za-z0-9/-]+) -->[0-9.]*[0-9]`)

// Fill puts the figures of reports into a document. Every row of a table whose
// second cell is a figure's name in backquotes gets its value and its extremes
// from the first report that has it, and a number after a comment with
// a figure's name becomes its value. A name that no report has is an error, so
// that no document quotes what was not measured.
func Fill(doc string, reports ...Report) (string, error) {
	lines := strings.Split(doc, "\n")
	for i, line := range lines {
		for _, m := range mark.FindAllStringSubmatch(line, -1) {
			f, ok := find(m[1], reports)
			if !ok {
				return "", fmt.Errorf("line %d: no report has the figure %s", i+1, m[1])
			}
			lines[i] = strings.Replace(lines[i], m[0], "<!-- "+m[1]+" -->"+Number(f.Value), 1)
		}
		m := row.FindStringSubmatch(line)
		if m == nil {
			continue
		}
		f, ok := find(m[2], reports)
		if !ok {
			return "", fmt.Errorf("line %d: no report has the figure %s", i+1, m[2])
		}
		extremes := "–"
		if f.Low != 0 || f.High != 0 {
			extremes = Number(f.Low) + " – " + Number(f.High)
		}
		lines[i] = fmt.Sprintf("| %s | `%s` | %s %s | %s |", m[1], m[2], Number(f.Value), f.Unit, extremes)
	}
	return strings.Join(lines, "\n"), nil
}

func find(name string, reports []Report) (Figure, bool) {
	for _, r := range reports {
		if f, ok := r.Find(name); ok {
			return f, true
		}
	}
	return Figure{}, false
}
