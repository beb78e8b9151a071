package cli

import (
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// outputFormat is how data is written.
type outputFormat string

const (
	formatText  outputFormat = "text"
	formatJSON  outputFormat = "json"  // one document, with as-of
	formatJSONL outputFormat = "jsonl" // one object a line, as they come
)

// String, Set and Type make the format a flag.
func (f *outputFormat) String() string { return string(*f) }

// Set takes one of the formats there are.
func (f *outputFormat) Set(s string) error {
	if !slices.Contains([]outputFormat{formatText, formatJSON, formatJSONL}, outputFormat(s)) {
		return fmt.Errorf("write text, json or jsonl")
	}
	*f = outputFormat(s)
	return nil
}

// Type names the flag's value in help.
func (f *outputFormat) Type() string { return "format" }

// output writes a command's data.
type output struct {
	format outputFormat
	w      io.Writer
	colour bool
	width  int // of the terminal; 0 for anything else
}

// output is where cmd writes its data. Colour is for eyes only: on a terminal,
// unless NO_COLOR says otherwise (https://no-color.org).
func (c *cli) output(cmd *cobra.Command) output {
	w := cmd.OutOrStdout()
	out := output{format: c.format, w: w}
	if display.Terminal(w) {
		out.colour, out.width = os.Getenv("NO_COLOR") == "", terminalWidth(w.(*os.File))
	}
	return out
}

// terminalWidth returns the columns of a terminal, 0 if it does not say.
func terminalWidth(f *os.File) int {
	size, err := unix.IoctlGetWinsize(int(f.Fd()), unix.TIOCGWINSZ)
	if err != nil {
		return 0
	}
	return int(size.Col)
}

// json writes v as one document, indented, or as one line for jsonl.
func (o output) json(v any) error {
	enc := plainjson.NewEncoder(display.JSONWriter(o.w))
	if o.format == formatJSON {
		enc.SetIndent("", "  ")
	}
	return enc.Encode(v)
}

// verbatim returns where to write JSON whose bytes count, as those of an export do. Only a terminal gets them escaped.
func verbatim(w io.Writer) io.Writer {
	if display.Terminal(w) {
		return display.JSONWriter(w)
	}
	return w
}

// table writes rows in columns. It pads by itself since text/tabwriter counts
// the bytes that colour a word as part of it.
func (o output) table(header []string, rows [][]string) error {
	if header != nil {
		rows = slices.Concat([][]string{header}, rows)
	}
	var widths []int
	for _, row := range rows {
		for i, cell := range row {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], utf8.RuneCountInString(cell))
		}
	}
	indent, end := 0, 0 // of the last column
	for _, width := range widths {
		indent, end = end, end+width+2
	}
	// Text without room beside the other columns goes below them.
	below := o.width > 0 && o.width-indent < leastWrapped && end-2-indent > leastWrapped
	var b strings.Builder
	for _, row := range rows {
		gap := ""
		for i, cell := range row {
			switch {
			case i < len(row)-1:
				b.WriteString(gap + o.painted(cell))
				gap = strings.Repeat(" ", widths[i]-utf8.RuneCountInString(cell)+2)
			case below && cell != none:
				b.WriteString("\n    " + o.painted(wrapped(cell, 4, o.width)))
			default:
				b.WriteString(gap + o.painted(wrapped(cell, indent, o.width)))
			}
		}
		b.WriteByte('\n')
	}
	_, err := io.WriteString(o.w, b.String())
	return err
}

// leastWrapped is how narrow a column of text may be.
const leastWrapped = 20

// wrapped breaks a text between words, so that it stays in a last column that begins after indent.
func wrapped(text string, indent, width int) string {
	room := width - indent
	if room < leastWrapped || utf8.RuneCountInString(text) <= room {
		return text
	}
	var b strings.Builder
	used := 0
	for i, word := range strings.Split(text, " ") {
		n := utf8.RuneCountInString(word)
		switch {
		case i > 0 && used+1+n > room:
			b.WriteString("\n" + strings.Repeat(" ", indent))
			used = 0
		case i > 0:
			b.WriteByte(' ')
			used++
		}
		b.WriteString(word)
		used += n
	}
	return b.String()
}

// Colours of words that stand alone in a cell.
const (
	green  = "\x1b[32m"
	yellow = "\x1b[33m"
	red    = "\x1b[31m"
	reset  = "\x1b[0m"
)

var wordColours = map[string]string{
	"HELD": green, "READY": green, "ACTIVE": green, "done": green,
	"ESTABLISHING": yellow, "RELEASING": yellow, "UNOWNED": yellow, "DRAINING": yellow, "CORDONED": yellow,
	"UNPROVEN": red, "UNPLACEABLE": red, "LAPSED": red, "WITHDRAWN": red, "UNKNOWN": red, unknown: red, "failed": red,
}

func (o output) painted(cell string) string {
	if colour := wordColours[cell]; o.colour && colour != "" {
		return colour + cell + reset
	}
	return cell
}

// What a cell says when there is no value: what cannot be seen is never shown as
// empty, zero or idle.
const (
	unknown = "unknown"
	none    = "-"
)

// list shows several values in one cell.
func list(values []string) string {
	if len(values) == 0 {
		return none
	}
	shown := make([]string, len(values))
	for i, v := range values {
		shown[i] = display.Text(v)
	}
	return strings.Join(shown, ",")
}

// cell shows a value of the API that is not a plain string, such as a position or an enum.
func cell(v any) string { return display.Text(fmt.Sprint(v)) }

// known shows a value that the node may not be able to see.
func known[T any](v *T) string {
	if v == nil {
		return unknown
	}
	return cell(*v)
}

// given shows a value whose absence is an answer.
func given[T any](v *T) string {
	if v == nil {
		return none
	}
	return cell(*v)
}

// ago shows how long ago t was. Clocks of machines differ, so a time ahead of
// ours is now.
func ago(t *time.Time, now time.Time) string {
	if t == nil {
		return unknown
	}
	return human(max(now.Sub(*t), 0)) + " ago"
}

// until shows a time to come, or that it is past.
func until(t *time.Time, now time.Time) string {
	if t != nil && t.After(now) {
		return "in " + human(t.Sub(now))
	}
	return ago(t, now)
}

// wallTime shows a moment to people and their clocks, if there is one.
func wallTime(t *time.Time) string {
	if t == nil {
		return none
	}
	return t.UTC().Format(time.RFC3339)
}

// humanISO shows a duration of the API's, if there is one.
func humanISO(iso *string) string {
	if iso == nil {
		return none
	}
	if d, err := model.UnmarshalDuration(*iso); err == nil {
		return human(d)
	}
	return display.Text(*iso)
}

// lasted shows a duration, if there is one.
func lasted(d *model.Elapsed) string {
	if d == nil {
		return none
	}
	return human(time.Duration(*d))
}

// human writes a duration with the two units that matter.
func human(d time.Duration) string {
	switch s := int64(d / time.Second); {
	case d < 0:
		return "-" + human(-d)
	case d < time.Second && d > 0:
		return strconv.FormatInt(int64(max(d/time.Millisecond, 1)), 10) + "ms"
	case s < 60:
		return fmt.Sprintf("%ds", s)
	case s < 60*60:
		return fmt.Sprintf("%dm%02ds", s/60, s%60)
	case s < 24*60*60:
		return fmt.Sprintf("%dh%02dm", s/3600, s/60%60)
	default:
		return fmt.Sprintf("%dd%02dh", s/86400, s/3600%24)
	}
}
