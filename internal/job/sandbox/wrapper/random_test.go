package wrapper_test

import (
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/job/sandbox/wrapper"
)

// A world draws the scripts of a repository and of a command.
type world struct {
	*rand.Rand
	written int
}

func (w *world) pick(choices ...string) string { return choices[w.IntN(len(choices))] }

// name returns a quoted path. There are few, so that files and folders take each other's places.
func (w *world) name() string {
	folder := w.pick("", "", "d/", "d/e/", "x y/", "sub/")
	return "'./" + folder + w.pick("a", "b.txt", "c.bat", "d", "e", "-ü *", "out.log", "n\nl") + "'"
}

// steps are shell functions. `room` makes room for a new file, whatever is there or above it.
const steps = `room() { r=$1; while r=${r%/*}; [ "$r" != . ]; do [ -d "$r" ] && [ ! -L "$r" ] || rm -f "$r"; done; mkdir -p "${1%/*}"; rm -rf "$1"; }
put() { room "$1"; printf "$2" >"$1"; }
`

// change returns a step that a person or a command takes in a checkout.
func (w *world) change() string {
	w.written++
	name, other := w.name(), w.name()
	line := strconv.Itoa(w.written) + w.pick(`\n`, `\n`, `\r\n`, `\r\nx\n`, `\0`)

	return w.pick(
		fmt.Sprintf(`put %s '%s'`, name, line), fmt.Sprintf(`put %s '%s'`, name, line), fmt.Sprintf(`put %s '%s'`, name, line),
		fmt.Sprintf(`[ ! -f %s ] || [ -L %[1]s ] || printf '%s' >>%[1]s`, name, line),
		fmt.Sprintf(`[ ! -f %s ] || [ -L %[1]s ] || chmod %s %[1]s`, name, w.pick("+x", "+x", "-x")),
		fmt.Sprintf(`rm -rf %s 2>/dev/null || true`, name),
		fmt.Sprintf(`if mv %s ../moved 2>/dev/null; then room %s; mv ../moved %[2]s; fi`, name, other),
		fmt.Sprintf(`room %s; ln -s %s %[1]s`, name, w.pick("a", "b.txt", "nowhere")),
		"echo '"+w.pick("*.bat text eol=crlf", "*.txt text", "* text=auto", "*.txt eol=lf", "a -text", "")+"' >.gitattributes",
		"echo '"+w.pick("*.log", "e/", "")+"' >.gitignore",
	) + "\n"
}

func (w *world) changes(most int) (script string) {
	for range 1 + w.IntN(most) {
		script += w.change()
	}

	return script
}

// repository returns the script of a forge. Its last commit may bring attributes that its files do not obey.
func (w *world) repository() string {
	script := steps + "echo 1 >clash; put ./c.bat 'x\\r\\n'; put ./d/b.txt 'y\\r\\n'\n" + w.changes(12) + "commit\n"
	if w.IntN(2) == 0 {
		script += "echo '* text' >.gitattributes; git add -f .gitattributes\n"
	}
	if w.IntN(3) == 0 {
		script += "git rm -rqf --ignore-unmatch sub; git update-index --add --cacheinfo 160000," + strings.Repeat("1", 40) + ",sub\n"
	}

	return script + "git commit -q --allow-empty -m last"
}

// command returns the script of a command, and what its refusal has to say, if it needs one.
func (w *world) command() (script, refusal string) {
	script = steps
	if w.IntN(2) == 0 { // before the other steps, which could keep git from starting the operation
		script += "echo 2 >clash; git commit -qm ours clash; (cd ../forge; echo 3 >clash; git commit -qm theirs clash); git fetch -q\n"
		operation := w.pick("merge", "cherry-pick", "rebase")
		script += "git " + operation + " origin/main >/dev/null || true\n"

		resolved := w.IntN(3) > 0
		if resolved {
			script += "echo 4 >clash\n"
		}
		switch {
		case operation == "rebase":
			refusal = "a rebase"
		case !resolved:
			refusal = "conflict in `clash`"
		}
	}

	for range w.IntN(5) {
		inner := w.pick("new", "new/inner", "d/new", "sub/new")
		script += w.pick(
			w.changes(4), w.changes(4), w.changes(4),
			"commit 2>/dev/null || true\n",
			"git add -A 2>/dev/null || true\n",
			"find . -name .git -prune -o -type f -exec touch {} +\n",
			fmt.Sprintf("put ./%s/file 1; git init -q %[1]s; (cd %[1]s; %s)\n", inner, w.pick("true", "commit || true")),
			"[ -e tree ] || git worktree add -q --detach tree\n",
		)
	}

	return script + w.pick("", "", "touch .git/index.lock"), refusal
}

// filesIn describes each file and link below a folder, except those of git.
func (r *rig) filesIn(dir string) map[string]string {
	files := map[string]string{}
	root := filepath.Join(r.root, dir)
	err := fs.WalkDir(os.DirFS(root), ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() || slices.Contains(strings.Split(name, "/"), ".git") {
			return err
		}

		full := filepath.Join(root, name)
		if target, err := os.Readlink(full); err == nil {
			files[name] = "link to " + target
			return nil
		}

		info, _ := e.Info()
		data, err := os.ReadFile(full)
		if err != nil {
			return err
		}
		files[name] = fmt.Sprint("file ", info.Mode()&0o100, " ", string(data))

		return nil
	})
	if err != nil {
		r.Fatal(err)
	}

	return files
}

// leftOut reports whether a note says that a file, or a folder above it, was left out.
func leftOut(report wrapper.Report, file string) bool {
	for note := range strings.Lines(report.Notes) {
		for name := file; name != "." && strings.Contains(note, "were left out"); name = path.Dir(name) {
			if strings.Contains(note, wrapper.Code(name)) || strings.Contains(note, wrapper.Code(name+"/")) {
				return true
			}
		}
	}

	return false
}

// The oracle compares folders, and so shares nothing with the wrapper's use of the index.
func TestPushedTreeIsTheCommands(t *testing.T) {
	seeds := 150
	if testing.Short() {
		seeds = 25
	}
	first, _ := strconv.Atoi(os.Getenv("TENURE_SEED")) // 0 without it

	for seed := first; seed < first+seeds; seed++ {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			w := &world{Rand: rand.New(rand.NewPCG(uint64(seed), 0))}
			repository := w.repository()
			script, refusal := w.command()
			t.Logf("the repository:\n%s\nthe command:\n%s", repository, script)

			r := newRig(t, repository)
			before := r.filesIn("work")
			r.sh("work", script)
			after := r.filesIn("work")

			report := r.collect()
			if !strings.Contains(report.Refusal, refusal) || (refusal == "") != (report.Refusal == "") {
				t.Fatalf("the refusal is %q, want %q", report.Refusal, refusal)
			}
			if refusal == "" {
				r.checkPushed(report, before, after)
			}
		})
	}
}

func (r *rig) checkPushed(report wrapper.Report, before, after map[string]string) {
	r.sh(".", "git clone -q -b pushed forge result")
	pushed := r.filesIn("result")
	converts := after[".gitattributes"] != "" || before[".gitattributes"] != "" || r.sh("work", "git log -1 HEAD -- .gitattributes") != ""

	for _, file := range slices.Concat(slices.Collect(maps.Keys(after)), slices.Collect(maps.Keys(pushed))) {
		got, want := pushed[file], after[file]
		if converts {
			got, want = strings.ReplaceAll(got, "\r", ""), strings.ReplaceAll(want, "\r", "")
		}
		if got != want && (got != "" || !leftOut(report, file)) {
			r.Errorf("%q is pushed as %q, but the command left %q; the notes are %q", file, got, want, report.Notes)
		}
	}

	// The wrapper adds nothing to the command's index but what the command has changed.
	staged := wrapper.Split(r.sh("work", "git diff-index --cached -z --name-only "+r.plan.Start))
	for _, file := range wrapper.Split(r.sh("forge", "git diff -z --name-only --no-renames "+r.plan.Start+" pushed --")) {
		if before[file] != "" && before[file] == after[file] && !slices.Contains(staged, file) {
			r.Errorf("%q is pushed as changed, but the command left it alone", file)
		}
	}

	if added := r.sh("forge", "git diff --raw "+r.plan.Start+" pushed -- | awk '$2 == 160000'"); added != "" {
		r.Errorf("a link to a commit stands in for files: %s", added)
	}
}
