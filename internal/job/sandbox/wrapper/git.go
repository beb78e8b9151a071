package wrapper

import (
	"fmt"
	"io"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// maxComplaint is how many bytes of git's error output are quoted.
const maxComplaint = 600

// settings replace those of the command that would run its programs, hide its changes or refuse them.
var settings = []string{
	"-c", "core.hooksPath=" + os.DevNull, "-c", "core.fsmonitor=", "-c", "core.untrackedCache=false", "-c", "core.splitIndex=false",
	"-c", "core.ignoreStat=false", "-c", "core.sparseCheckout=false", "-c", "core.safecrlf=false", "-c", "advice.addEmbeddedRepo=false",
	"-c", "gc.auto=0", "-c", "maintenance.auto=false", // after git has fetched a large file that the clone left out
}

// A git runs commands in one folder. After the first failure it runs none, and returns empty results. So its user can make many
// calls in a row, but must look at err before it draws a conclusion. All copies of a git share that failure.
type git struct {
	program, dir string
	env, options []string
	stdin        string
	failure      *error
}

func newGit(p Plan) git {
	return git{program: p.Git, dir: p.Dir, env: append(os.Environ(), "LC_ALL=C", "GIT_NO_REPLACE_OBJECTS=1"), failure: new(error)}
}

func (g git) err() error { return *g.failure }

// check makes err the failure, unless there is an earlier one.
func (g git) check(err error) {
	if *g.failure == nil {
		*g.failure = err
	}
}

// with returns a git that has further variables.
func (g git) with(variables ...string) git {
	g.env = slices.Concat(g.env, variables)
	return g
}

// reading returns a git whose commands get a text as their input.
func (g git) reading(text string) git {
	g.stdin = text
	return g
}

// pipe writes the output of a command to w, and returns its warnings.
func (g git) pipe(w io.Writer, args ...string) (warnings string) {
	if g.err() != nil {
		return ""
	}

	var stderr strings.Builder
	cmd := &exec.Cmd{
		Path: g.program, Args: slices.Concat([]string{"git"}, settings, g.options, args), Dir: g.dir, Env: g.env,
		Stdin: strings.NewReader(g.stdin), Stdout: w, Stderr: &stderr,
	}
	if err := cmd.Run(); err != nil {
		g.check(fmt.Errorf("git %s: %w: %s", args[0], err, shorten.LastBytes(strings.Join(strings.Fields(stderr.String()), " "), maxComplaint)))
	}

	return stderr.String()
}

// run returns the output of a command, without its last line break.
func (g git) run(args ...string) string {
	var stdout strings.Builder
	g.pipe(&stdout, args...)

	return strings.TrimSuffix(stdout.String(), "\n")
}

// list returns the items that a command prints with -z.
func (g git) list(args ...string) []string { return split(g.run(args...)) }

func split(output string) []string {
	return strings.FieldsFunc(output, func(r rune) bool { return r == 0 })
}

// join returns the input of a command that reads items with -z.
func join(items []string) string {
	if len(items) == 0 {
		return ""
	}

	return strings.Join(items, "\x00") + "\x00"
}

// succeeds reports whether a command does. Its failure is an answer, and not a failure of g.
func (g git) succeeds(args ...string) (output string, yes bool) {
	g.failure = new(g.err())
	output = g.run(args...)

	return output, g.err() == nil
}

// tree returns the files of a commit.
func (g git) tree(commit string) tree {
	t := tree{}
	for _, line := range g.list("ls-tree", "-r", "-z", "--end-of-options", commit) {
		about, path, _ := strings.Cut(line, "\t")
		if f := strings.Fields(about); len(f) == 3 {
			t[path] = entry{f[0], f[2]}
		}
	}

	return t
}

// add puts entries into the index, without looking at the files.
func (g git) add(t tree) {
	var lines []string
	for _, path := range slices.Sorted(maps.Keys(t)) { // git appends faster than it inserts
		lines = append(lines, t[path].mode+" "+t[path].id+"\t"+path)
	}
	g.reading(join(lines)).run("update-index", "-z", "--index-info")
}

// reset gives some paths of the index the entries of t, without flags, or removes them if t has none.
func (g git) reset(t tree, paths []string) {
	gone := tree{}
	kept := tree{}
	for _, path := range paths {
		gone[path] = entry{"0", placeholder.id}
		kept.set(path, t[path])
	}

	if len(paths) > 0 {
		g.add(gone)
		g.add(kept)
	}
}

// attribute returns the value of an attribute for each path, by the .gitattributes in the index.
func (g git) attribute(name string, paths []string) map[string]string {
	values := map[string]string{}
	output := g.reading(join(paths)).run("check-attr", "--cached", "-z", "--stdin", name)
	for f := strings.Split(output, "\x00"); len(f) >= 3; f = f[3:] { // a value can be empty
		values[f[0]] = f[2]
	}

	return values
}
