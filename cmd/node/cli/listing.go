package cli

import (
	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// moreToShow warns that a list is not whole.
const moreToShow = "there is more; show more with --limit"

// listing is a list as a command writes it.
type listing[T any] struct {
	whole  any // the one document of -o json
	items  []T // a line each for -o jsonl, a row each for people
	header []string
	row    func(T) []string
}

func (l listing[T]) write(out output) error {
	switch out.format {
	case formatJSON:
		return out.json(l.whole)
	case formatJSONL:
		for _, item := range l.items {
			if err := out.json(item); err != nil {
				return err
			}
		}
		return nil
	default:
		rows := make([][]string, len(l.items))
		for i, item := range l.items {
			rows[i] = l.row(item)
		}
		return out.table(l.header, rows)
	}
}

// writeAsOf writes a list as of a. The JSON document has a in it.
func writeAsOf[T any](c *cli, cmd *cobra.Command, l listing[T], a asOf) error {
	out := c.output(cmd)
	if err := l.write(out); err != nil {
		return err
	}
	if out.format != formatJSON {
		c.standing(cmd, a)
	}
	return nil
}

// checkLimit judges how many items of a list are asked for.
func checkLimit(limit, most int) error {
	if limit < 1 || limit > most {
		return exitcode.Usagef("--limit: %d is not between 1 and %d", limit, most)
	}
	return nil
}
