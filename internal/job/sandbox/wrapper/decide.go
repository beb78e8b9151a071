package wrapper

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// A branch is a local one with commits that the forge lacks.
type branch struct{ name, commit string }

// An ending is the state in which a command has left its checkout.
type ending struct {
	issue, current string   // names of branches; current is "" if HEAD is detached
	branches       []branch // the newest first
	works          bool     // HEAD has new commits, or an operation is under way
	changed        bool     // something is uncommitted
	edited         bool     // a tracked file is among that
}

// source returns the branch that has the command's work, if that is not at HEAD. A command may commit its work, and then leave
// that branch. A side branch may be an abandoned attempt, so it counts only if there is no other work.
func (e ending) source(start string) (_ branch, elsewhere bool) {
	if e.works {
		return branch{}, false
	}
	if len(e.branches) == 0 { // a command that has only looked at somebody's branch has made none of its commits
		return branch{e.issue, start}, e.current != e.issue && !e.changed
	}
	if i := slices.IndexFunc(e.branches, func(b branch) bool { return b.name == e.issue }); i >= 0 {
		return e.branches[i], e.current != e.issue
	}
	onlyLeftovers := e.current != e.issue && !e.edited

	return e.branches[0], !e.changed || onlyLeftovers
}

// findings are the differences between the command's checkout and the commit for it. The lists have paths in the checkout.
type findings struct {
	proposal bool // the work is for no issue, so no comment can continue it

	// Reasons to push nothing.
	unfinished              string // an operation of git
	conflicts, lfs          []string
	newlyMarked             []string // with conflict markers, of which they had none
	secret                  bool
	largest                 string // the largest new file
	largestSize, bundleSize int

	// What the commit has beside the command's own, or has in another form.
	taken                       string // the side branch that has the work
	added, repositories, marked []string
	prepared                    []string // changes of the setup

	// What it lacks.
	dropped, submodules, worktrees, unreadable, ignored []string
	sideBranches, unsaved                               []string
	stashed, abandoned, adopted, rewound                bool
}

// A Report says what became of the work of a command that has succeeded. Its texts are Markdown.
type Report struct {
	Refusal string // why nothing is to be pushed, as the end of a sentence; "" if the work is to be pushed
	Notes   string // whole sentences
	Idle    bool   // there is nothing to push, and the notes name at most files that git ignores
}

// Limits of a list of names, in bytes. A refusal has to fit a job's Why.
const (
	maxRefused = 600
	maxNoted   = 2000
)

// Failure returns the report on a step of ours that has failed.
func Failure(err error) Report {
	return Report{Refusal: "the command succeeded, but Tenure failed to collect its work: " + code(err.Error())}
}

func (f findings) refusal() string {
	const finish = ". It has to finish or abort that before it exits"
	const ignore = "; list generated files in .gitignore"

	switch {
	case f.unfinished != "" && len(f.conflicts) > 0:
		return fmt.Sprintf("the command did not finish %s, and left a conflict in %s"+finish, f.unfinished, names(f.conflicts, maxRefused))
	case f.unfinished != "":
		return "the command did not finish " + f.unfinished + finish
	case len(f.conflicts) > 0 && f.proposal:
		return fmt.Sprintf("the command left a conflict in %s unresolved", names(f.conflicts, maxRefused))
	case len(f.conflicts) > 0:
		return fmt.Sprintf("the command left a conflict in %s unresolved. Write a comment to say how to resolve it. "+
			"A binary or deleted file that is to stay as it is needs `git add`", names(f.conflicts, maxRefused))
	case len(f.newlyMarked) > 0:
		return fmt.Sprintf("the work adds conflict markers to %s. A person has to add a file that needs them", names(f.newlyMarked, maxRefused))
	case len(f.lfs) > 0:
		return fmt.Sprintf("the work changes %s in Git LFS, which is not supported. A person has to make that change", names(f.lfs, maxRefused))
	case f.secret:
		return "the commits contain a secret of sandbox.env"
	case f.largestSize >= maxFile:
		return fmt.Sprintf("the file %s has %d MiB, and a file must have less than %d%s", code(f.largest), f.largestSize>>20, maxFile>>20, ignore)
	case f.bundleSize > MaxBundle:
		return fmt.Sprintf("the commits take more than %d MiB, and their largest file is %s%s", MaxBundle>>20, code(f.largest), ignore)
	}

	return ""
}

func (f findings) report() Report {
	if why := f.refusal(); why != "" {
		return Report{Refusal: why}
	}

	notes := f.notes()
	f.ignored = nil

	return Report{Notes: strings.Join(notes, "\n\n"), Idle: f.bundleSize == 0 && len(f.notes()) == 0}
}

func (f findings) notes() (notes []string) {
	if f.taken != "" {
		notes = append(notes, "The commits were taken from the branch "+code(f.taken)+".")
	}

	for _, list := range []struct {
		about string
		paths []string
	}{
		{"These files have new lines that look like conflict markers", f.marked},
		{"Tenure committed what the command had left out of its own commits", f.added},
		{"The command committed these changes, which `sandbox.setup` had made", f.prepared},
		{"These folders had a `.git` of their own, and were taken as plain files without their history", f.repositories},
		{"Uncommitted changes were left out, because they do not fit the branch that has the commits", f.dropped},
		{"Files and commits inside these submodules were left out", f.submodules},
		{"These worktrees were left out, apart from commits that the branch has", f.worktrees},
		{"These folders could not be read, and new files in them were left out", f.unreadable},
		{"The commits of these other branches were left out", f.sideBranches},
		{"These files were left out, because git ignores them", f.ignored},
		{"The run continued from a checkpoint, and these files and folders of the earlier launch were left out of that", f.unsaved},
	} {
		if len(list.paths) > 0 {
			notes = append(notes, list.about+": "+names(list.paths, maxNoted)+".")
		}
	}

	if f.stashed {
		notes = append(notes, "The command left changes in `git stash`. They were left out, unless it has applied them too.")
	}
	if f.abandoned {
		notes = append(notes, "The command made commits that are on no branch. They were left out.")
	}
	if f.adopted {
		notes = append(notes, "The command ended on commits that it had fetched from the forge, away from the branch that it was given. They were left out.")
	}
	if f.rewound {
		notes = append(notes, "The command reset the branch to an older commit. That was not pushed, because a push can only add commits; `git revert` undoes one.")
	}

	return notes
}

// names lists paths in about limit bytes. If they do not fit, it names their folders, and at last only counts the rest.
func names(paths []string, limit int) string {
	depth := 0
	for _, path := range paths {
		depth = max(depth, strings.Count(path, "/"))
	}

	for ; ; depth-- {
		items := cutBelow(paths, depth)
		fit := 0
		for size := 0; fit < len(items) && size+len(items[fit]) <= limit; fit++ {
			size += len(items[fit]) + len(", ")
		}

		switch {
		case fit == len(items):
			return strings.Join(items, ", ")
		case depth == 0:
			return strings.TrimSpace(fmt.Sprintf("%s and %d more", strings.Join(items[:fit], ", "), len(items)-fit))
		}
	}
}

// cutBelow returns paths as code, sorted and without doubles. One that is more than depth folders deep becomes its folder.
func cutBelow(paths []string, depth int) (items []string) {
	for _, path := range paths {
		parts := strings.SplitAfter(path, "/")
		items = append(items, code(strings.Join(parts[:min(len(parts), depth+1)], "")))
	}
	slices.Sort(items)

	return slices.Compact(items)
}

// code returns a text as inline code, which no character of it can end.
func code(text string) string {
	quoted := strconv.Quote(text)
	return "`" + strings.ReplaceAll(quoted[1:len(quoted)-1], "`", `\x60`) + "`"
}
