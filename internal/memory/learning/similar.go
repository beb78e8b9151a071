package learning

import (
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

const (
	fewestAlike = 3  // episodes are merged for being similar
	maxOpen     = 50 // groups of one sort that an episode is compared with
	maxWords    = 50 // of a text that count
)

// group is a number of similar episodes.
type group struct {
	words []string // of the first
	rows  []knowledge.Row
}

// similar groups episodes of the same scope and sort in which mostly the same words were asked. Those that are
// like few others are left over. All stay in their order.
func similar(rows []knowledge.Row, sortOf func(events.EpisodeRecorded) string) (groups [][]knowledge.Row, others []knowledge.Row) {
	open, in := map[string][]*group{}, make([]*group, len(rows))
	for i, r := range rows {
		e := episode(r)
		sort := e.Origin.Scope + "\n" + sortOf(e)
		asked := words(e.Asked)
		at := slices.IndexFunc(open[sort], func(g *group) bool { return len(g.rows) < maxMembers && alike(g.words, asked) })
		if at < 0 {
			open[sort] = append(open[sort][max(0, len(open[sort])+1-maxOpen):], &group{words: asked})
			at = len(open[sort]) - 1
		}
		in[i] = open[sort][at]
		in[i].rows = append(in[i].rows, r)
	}
	for i, g := range in {
		switch {
		case len(g.rows) < fewestAlike:
			others = append(others, rows[i])
		case g.rows[0].ID == rows[i].ID:
			groups = append(groups, g.rows)
		}
	}
	return groups, others
}

func toolsOf(e events.EpisodeRecorded) string { return strings.Join(e.Tools, " ") }

func peopleToolsAndOutcome(e events.EpisodeRecorded) string {
	return strings.Join(e.People, " ") + "\n" + toolsOf(e) + "\n" + string(e.Outcome)
}

// common are longer words that say nothing about a text.
var common = strings.Fields("about also been could does from have here into just like more please should some than thanks that " +
	"their them then there they this were what when where which will with would your")

// words returns the words of a text that say something, sorted, each once.
func words(text string) []string {
	all := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) })
	all = slices.DeleteFunc(all, func(w string) bool {
		_, isCommon := slices.BinarySearch(common, w)
		return len(w) < 4 || isCommon || strings.ContainsAny(w, "0123456789")
	})
	all = all[:min(len(all), maxWords)]
	slices.Sort(all)
	return slices.Compact(all)
}

// alike says whether two texts have more words in common than not. Both are sorted.
func alike(a, b []string) bool {
	both, i, j := 0, 0, 0
	for i < len(a) && j < len(b) {
		switch strings.Compare(a[i], b[j]) {
		case -1:
			i++
		case 1:
			j++
		default:
			both, i, j = both+1, i+1, j+1
		}
	}
	return 2*both > len(a)+len(b)-both || len(a)+len(b) == 0
}
