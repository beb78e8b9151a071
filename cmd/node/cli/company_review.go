package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const reviewFields = `changes { path before after } changeCount undoes { revision actor paths }
  stops { ` + problemFields + ` } warnings { ` + problemFields + ` } unchecked { ` + problemFields + ` } askAgain`

// maxUndoneNamed is how many settings a warning names of one undone edit.
const maxUndoneNamed = 5

// A draft is a valid company file, with the answer to its dry run.
type draft struct {
	name    string
	doc     []byte
	would   applyResult
	renamed string // see renaming
}

// question is what the person at the terminal says yes to.
func (d draft) question() string {
	does := fmt.Sprintf("adds %s and removes %s", display.Count(len(d.would.Added), "seat"), display.Count(len(d.would.Removed), "seat"))
	if review := d.would.Review; review != nil && review.ChangeCount > 0 {
		does = "changes " + display.Count(review.ChangeCount, "setting") + ", " + does
	}

	return "apply " + display.Text(d.name) + ", which " + does
}

// show prints a result with its diff. The warnings come last, so that a long diff does not push them off the screen.
func (d draft) show(cmd *cobra.Command, out output, r applyResult, force bool) error {
	if err := out.changes(r, d.renamed); err != nil || r.Unchanged || r.Review == nil {
		return err
	}

	stderr := cmd.ErrOrStderr()
	if out.format == formatText {
		printDiff(out.w, r.Review)
	}

	for _, edit := range r.Review.Undoes {
		fmt.Fprintln(stderr, "warning:", sayUndone(edit))
	}
	fmt.Fprint(stderr, problemLines("not checked: ", r.Review.Unchecked), problemLines("warning: ", r.Review.Warnings))
	if force { // otherwise they are the command's error
		fmt.Fprint(stderr, problemLines("warning: ", r.Review.Stops))
	}

	return nil
}

const (
	// reviewWait outlasts a failover with the default lease of 45 seconds.
	reviewWait  = 55 * time.Second
	reviewPause = 2 * time.Second
)

// awaitReview repeats a dry run while only missing answers hold the file up, as during a failover. If the time is up at
// until, it returns the last result with stops. So a seat that fails during the wait, and then no longer counts as running,
// does not let the file pass unchecked.
func awaitReview(ctx context.Context, stderr io.Writer, until time.Time, held applyResult, dryRun func(context.Context) (applyResult, error)) (applyResult, error) {
	if !held.askAgain() || held.refusal(false) == nil {
		return held, nil
	}
	fmt.Fprintf(stderr, "the change could stop a running seat, and cannot be checked yet; waiting up to %v for its holder\n", time.Until(until).Round(time.Second))

	waiting, cancel := context.WithDeadline(ctx, until)
	defer cancel()

	for retry.Sleep(waiting, reviewPause) {
		next, err := dryRun(waiting)
		switch {
		case err != nil && (waiting.Err() != nil || holderMissing(err)):
		case err != nil:
			return held, err
		case !next.askAgain():
			return next, nil
		case next.refusal(false) != nil:
			held = next
		}
	}

	return held, ctx.Err()
}

func (r applyResult) askAgain() bool { return r.Review != nil && r.Review.AskAgain }

// refusal returns the error for a file that would stop a running seat, or nil.
func (r applyResult) refusal(force bool) error {
	if force || r.Review == nil || len(r.Review.Stops) == 0 {
		return nil
	}

	text := problemLines("", r.Review.Stops) + "nothing was applied; correct the file or the nodes, or apply it anyway with --force"

	return &exitcode.Error{Code: exitcode.BadConfig, Err: errors.New(text)}
}

func problemLines(prefix string, findings []*model.Problem) string {
	var lines strings.Builder
	for _, p := range findings {
		fmt.Fprintln(&lines, prefix+sayProblem(p, ""))
	}

	return lines.String()
}

func sayUndone(edit *model.UndoneEdit) string {
	paths := display.Text(strings.Join(edit.Paths[:min(len(edit.Paths), maxUndoneNamed)], ", "))
	if more := len(edit.Paths) - maxUndoneNamed; more > 0 {
		paths += fmt.Sprintf(" and %d more", more)
	}

	return fmt.Sprintf("the file undoes what %s changed in revision %d: %s; `tenure company show --revision %[2]d` has that edit",
		display.Text(edit.Actor), edit.Revision, paths)
}

func printDiff(w io.Writer, review *model.ApplyReview) {
	if review.ChangeCount > 0 {
		fmt.Fprintln(w)
	}

	whole := wholeRoles(review.Changes)
	printedBy := map[string]string{}
	for _, change := range review.Changes {
		role, _ := splitRole(change.Path)
		switch ofRole := whole[role]; {
		case ofRole == nil:
			printChange(w, change)
		case ofRole[0] == change:
			printWholeRole(w, role, ofRole, printedBy)
		}
	}

	if more := review.ChangeCount - len(review.Changes); more > 0 {
		fmt.Fprintf(w, "and %d more\n", more)
	}
}

// hiddenValue is what a node sends in place of a value that may hold a credential.
const hiddenValue = "(hidden)"

func printChange(w io.Writer, change *model.SettingChange) {
	fmt.Fprintln(w, display.Text(change.Path))

	before, after := valueLines(change.Before), valueLines(change.After)
	if slices.Equal(before, after) && slices.Equal(after, []string{hiddenValue}) {
		fmt.Fprintln(w, "~ changed; the values are hidden, because they may hold a credential")
		return
	}

	removed, added := withoutCommonLines(before, after)
	printChangedLines(w, removed, added)
}

// maxLinePairs bounds the work of comparing two texts. Beyond it, more lines are printed than have changed.
const maxLinePairs = 4 << 20

// printChangedLines prints the lines that are not in the longest common subsequence of two texts.
func printChangedLines(w io.Writer, a, b []string) {
	if len(a)*len(b) > maxLinePairs || slices.Equal(a, b) { // as when only the last line break differs
		printMarked(w, "-", a...)
		printMarked(w, "+", b...)
		return
	}

	common := commonLengths(a, b)
	var i, j int
	for i < len(a) && j < len(b) {
		switch {
		case a[i] == b[j]:
			i++
			j++
		case common[i+1][j] >= common[i][j+1]:
			printMarked(w, "-", a[i])
			i++
		default:
			printMarked(w, "+", b[j])
			j++
		}
	}

	printMarked(w, "-", a[i:]...)
	printMarked(w, "+", b[j:]...)
}

// commonLengths returns at [i][j] the length of the longest common subsequence of a[i:] and b[j:].
func commonLengths(a, b []string) [][]int {
	common := make([][]int, len(a)+1)
	common[len(a)] = make([]int, len(b)+1)
	for i := range slices.Backward(a) {
		common[i] = make([]int, len(b)+1)
		for j := range slices.Backward(b) {
			common[i][j] = max(common[i+1][j], common[i][j+1])
			if a[i] == b[j] {
				common[i][j] = common[i+1][j+1] + 1
			}
		}
	}

	return common
}

func printMarked(w io.Writer, mark string, lines ...string) {
	for _, line := range lines {
		fmt.Fprintln(w, mark, display.Text(line))
	}
}

func valueLines(value *string) []string {
	switch {
	case value == nil:
		return nil
	case *value == "":
		return []string{"(empty)"}
	}

	return strings.Split(strings.TrimSuffix(*value, "\n"), "\n")
}

// withoutCommonLines drops the lines with which both texts begin or end. It never drops everything, since two values that
// differ only in their last line break look the same.
func withoutCommonLines(a, b []string) (removed, added []string) {
	canDrop := func() bool { return min(len(a), len(b)) > 0 && max(len(a), len(b)) > 1 }
	for canDrop() && a[0] == b[0] {
		a = a[1:]
		b = b[1:]
	}
	for canDrop() && a[len(a)-1] == b[len(b)-1] {
		a = a[:len(a)-1]
		b = b[:len(b)-1]
	}

	return a, b
}
