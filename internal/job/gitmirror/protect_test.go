package gitmirror_test

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/job/gitmirror"
)

// shapes are shell functions for a rig. Only save commits their work.
const shapes = `file() { mkdir -p "$(dirname "$1")"; echo "$2" >"$1"; }
	link() { mkdir -p "$(dirname "$1")"; rm -rf "$1"; ln -s "$2" "$1"; }
	graft() { git reset -q --soft $(git commit-tree -m x -p HEAD $({ git ls-tree HEAD; printf '040000 tree %s\t%s\n' $2 $1; } | git mktree)); }
`

// begin makes a script's commit the head of the default branch, and the start of the work.
func (r *rig) begin(script string) {
	r.Helper()
	r.push.Start = r.sh(shapes + script + "; git push -qf origin HEAD:main; git update-ref refs/heads/main HEAD; git rev-parse HEAD")
}

// refusal returns "" if the script's work may be pushed.
func (r *rig) refusal(script string) string {
	r.Helper()
	staged, err := r.stage(shapes + script)
	if declined, ok := errors.AsType[*job.DeclinedError](err); ok {
		return declined.Why
	}
	if err != nil {
		r.Fatal(err)
	}
	staged.Close()

	return ""
}

func TestProtectFollowsLinksAndIgnoresCase(t *testing.T) {
	const linked = "file ci/test.yml 1; link p/workflows/test.yml ../../ci/test.yml"
	const merge = "; git merge -q --no-edit main"
	const mainLinks = "relink() { link p ops; save; }; on_main relink; "
	for name, c := range map[string]struct{ protect, before, work, want string }{
		"a link at the path":      {"p", "file ops/p/a 1; link p ops/p", "put p/a 2", "`p` (at `ops/p/a`)"},
		"a link above":            {"p/a", "file ops/a 1; link p ops", "put ops/a 2", "`p/a` (at `ops/a`)"},
		"beside a link above":     {"p/a", "file ops/a 1; link p ops", "put ops/b 2", ""},
		"a link below":            {"p", linked, "put ci/test.yml 2", "`p` (at `ci/test.yml`)"},
		"beside a target":         {"p", linked, "put ci/other.yml 2", ""},
		"a target's mode":         {"p", linked, "chmod +x ci/test.yml; save", "(at `ci/test.yml`)"},
		"a removed link":          {"p", linked + "; file p/z 1", "rm p/workflows/test.yml; save", "(at `p/workflows/test.yml`)"},
		"a chain":                 {"p", "link p q; link q r/; link r/s ../t; file t 1", "put t 2", "(at `t`)"},
		"a link within a chain":   {"p", "link p q; link q r; file r 1; file s 1", "link q s; save", "(at `q`)"},
		"one link twice":          {"p", "link p q/q/t; link q .; file t 1", "put t 2", "(at `t`)"},
		"loops":                   {"p", "link p/a b; link p/b a/x; link p/c ../p; link p/d D; link p/D d", "put a 1", ""},
		"an opened loop":          {"p", "link p q; link q p", "rm q; put q 1", "(at `q`)"},
		"dots after a link":       {"p", "link p q/../t; link q x/y; file x/y/z 1; file x/t 1", "put x/t 2", "(at `x/t`)"},
		"dots are not cleaned":    {"p", "link p q/../t; link q x/y; file x/y/z 1; file x/t 1", "put t 2", ""},
		"dots after a rename":     {"p", "link p x/../t; file x/z 1; file t 1", "mv x X; save", "(at `X`)"},
		"a dangling link":         {"p", "link p x/t", "put x/t 1", "(at `x/t`)"},
		"still dangling":          {"p", "link p x/t", "put x/u 1", ""},
		"links that leave":        {"p", "link p/a /../t; link p/b ../../t", "put t 1", ""},
		"a link that leaves":      {"p", "link p /t", "link p /u; save", "path `p`. A person"},
		"spaces around a target":  {"p", "link p ' t '; file ' t ' 1", "put ' t ' 2", "`p` (at"},
		"a zero in a target":      {"p", `file t 1; save; git update-index --add --cacheinfo 120000,$(printf 't\0x' | git hash-object -w --stdin),p; git update-index --skip-worktree p; git commit -qm x; file u 1`, "put t 2", "(at `t`)"},
		"a submodule above":       {"p/a", "file t 1", "git update-index --add --cacheinfo 160000,$(git rev-parse HEAD),p; git commit -qm x", "(at `p`)"},
		"another spelling":        {"infra", "file Infra/a 1", "put Infra/a 2", "`infra` (at `Infra/a`)"},
		"a second spelling":       {"Makefile", "file Makefile 1", "put makefile 1", "`Makefile` (at `makefile`)"},
		"a new spelling":          {".gitea", "file t 1", "put .GITEA/workflows/ci.yml 1", "`.gitea` (at `.GITEA/workflows/ci.yml`)"},
		"beyond ASCII":            {"äs", "file t 1", "put Äſ 1", "`äs`"},
		"a target's spelling":     {"p", linked, "put CI/Test.yml 2", "(at `CI/Test.yml`)"},
		"beside a spelling":       {"p/a", "file p/a 1", "put P/b 1", ""},
		"a file like a folder":    {"build/a", "file build/a 1; file BUILD 1", "put BUILD 2", ""},
		"a name with markup":      {"p", "file t 1", "put 'p/`a\n@b' 1", "(at `p/?a?@b`)"},
		"behind a target":         {"p", linked, "on_main put ci/test.yml 2; put a 1", ""},
		"a merged target":         {"p", linked, "on_main put ci/test.yml 2; put a 1" + merge, ""},
		"a target that is undone": {"p", linked, "on_main put ci/test.yml 2; put a 1" + merge + " -s ours", "(at `ci/test.yml`)"},
		"the link is named":       {"p", linked, "put ci/test.yml 2", "`p` (at `ci/test.yml`) through the link `p/workflows/test.yml`. A"},
		"a link to the root":      {"p", "file a 1; link p/self ..", "put a 2", "(at `a`) through the link `p/self`. A"},
		"after a link":            {"p", linked + "; file p/z 1", "put p/z 2", "(at `p/z`). A"},
		"main's new link":         {"p", "file ops/a 1", mainLinks + "put ops/a 2", "(at `ops/a`) through the link `p`"},
		"new behind main's link":  {"p", "file t 1", mainLinks + "put OPS/b 2", "(at `OPS/b`)"},
		"beside main's new link":  {"p", "file ops/a 1", mainLinks + "put a 2", ""},
		"main's former link":      {"p", "file old/a 1; link p old", mainLinks + "put a 1" + merge + "; put old/a 2", ""},
		"too long a chain":        {"p", "link p 1; for i in $(seq 70); do ln -s $((i+1)) $i; done", "put a 1", "`p` cannot be checked"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t)
			r.repo.Protect = []string{c.protect}
			r.begin(c.before + "; save")

			if got := r.refusal(c.work); (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestProtectWeighsEachFileOfAMerge(t *testing.T) {
	const merge = "on_main put .github/ci.yml 2; on_main put .github/new.yml 1; git merge -q --no-edit main"
	for work, want := range map[string]string{
		merge:                                    "",
		merge + "; on_main put .github/ci.yml 3": "(at `.github/ci.yml`)",

		// The default branch has had this version only inside a pull request.
		`git checkout -qb side main; put .github/ci.yml evil; inner=$(git rev-parse HEAD); put .github/ci.yml 1; git checkout -q -
		on_main git merge -q --no-ff --no-edit side; git merge -q --no-edit $inner`: "(at `.github/ci.yml`)",

		merge + "; on_main put .github/ci.yml 3; put .github/ci.yml 1": "(at `.github/ci.yml`)",
		merge + "; on_main put .github/later.yml 1":                    "",
		merge + "; put .github/ci.yml 1":                               "(at `.github/ci.yml`)",
		merge + "; rm .github/new.yml; save":                           "(at `.github/new.yml`)",
		merge + "; put README.md 3":                                    "(at `README.md`)",
		"on_main put README.md 3; git merge -q --no-edit -s ours main": "(at `README.md`)",
	} {
		t.Run(want, func(t *testing.T) {
			t.Parallel()
			r := newRig(t)
			r.begin("file README.md 1; link .github/README.md ../README.md; save")
			r.push.Start = r.sh("put README.md hers; git push -q origin HEAD; git rev-parse HEAD")

			if got := r.refusal(work); (got == "") != (want == "") || !strings.Contains(got, want) {
				t.Errorf("%s: got %q, want %q", work, got, want)
			}
		})
	}
}

func TestADamagedFolderIsReportedInGitsWords(t *testing.T) {
	r := newRig(t)
	r.read()
	id := r.sh("git rev-parse HEAD:deploy")
	r.sh(fmt.Sprintf(`cd '%s'/*/objects; rm %s/%s; echo damaged >%[2]s/%[3]s`, r.Dir, id[:2], id[2:]))

	if _, err := r.Unmatched(t.Context(), r.repo); err == nil || !strings.Contains(err.Error(), "unable to unpack "+id) {
		t.Errorf("got %v", err)
	}
}

func TestProtectInLargeRepositories(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	r.repo.Protect = []string{"p"}
	r.begin(`blob=$(git rev-parse HEAD:deploy/run.sh); link=$(printf ../t | git hash-object -w --stdin)
		graft p $({ seq -f "100644 blob $blob	file-%g" 100000; echo "120000 blob $link	z"; } | git mktree)`)

	const add = `git reset -q --soft origin/main; graft %s $(git rev-parse HEAD:deploy)`
	if got := r.refusal(fmt.Sprintf(add, "a")); got != "" {
		t.Errorf("beside 100,000 files: %s", got)
	}
	if got := r.refusal(fmt.Sprintf(add, "t")); !strings.Contains(got, "(at `t/run.sh`)") {
		t.Errorf("behind the last of 100,000 files: got %q", got)
	}

	// Nine small folders stand for a billion files.
	const repeated = `git reset -q --soft origin/main; tree=$(git rev-parse HEAD:deploy)
		for i in $(seq 9); do tree=$(seq -f "040000 tree $tree	%g" 10 | git mktree); done; graft P $tree`
	if got := r.refusal(repeated); !strings.Contains(got, "`p` cannot be checked") {
		t.Errorf("a billion files: got %q", got)
	}
	if got := r.refusal(strings.Replace(repeated, "graft P", "graft q", 1)); got != "" {
		t.Errorf("a billion files that are not protected: got %q", got)
	}
}

func TestUnmatchedPaths(t *testing.T) {
	r := newRig(t)
	r.begin("file Infra/main.tf 1; link ops Infra; link away /etc; save")
	want := []string{"deplyo", "deploy/run.sh/a", "ops/other.tf", "away/passwd"}
	r.repo.Protect = append([]string{"infra", "DEPLOY/run.sh", "ops/main.tf", "away"}, want...)

	if got, err := r.Unmatched(t.Context(), r.repo); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
}

// randomPath has up to three of the names.
func randomPath(rng *rand.Rand, names ...string) string {
	parts := make([]string, 1+rng.IntN(3))
	for i := range parts {
		parts[i] = names[rng.IntN(len(names))]
	}

	return strings.Join(parts, "/")
}

// changeTree puts a file, a link or nothing at a random path, and follows no link to get there.
func changeTree(rng *rand.Rand, work string) {
	name := randomPath(rng, "a", "b", "c")
	for dir := path.Dir(name); dir != "."; dir = path.Dir(dir) {
		if info, err := os.Lstat(work + dir); err == nil && !info.IsDir() {
			name = dir
		}
	}
	os.RemoveAll(work + name)
	os.MkdirAll(work+path.Dir(name), 0o700)

	switch rng.IntN(7) {
	case 0:
	case 1, 2, 3:
		os.WriteFile(work+name, fmt.Append(nil, rng.Int()), 0o600)
	default:
		os.Symlink(strings.Repeat("../", rng.IntN(strings.Count(name, "/")+1))+randomPath(rng, "a", "b", "c", "a", "b", "c", "..", "."), work+name)
	}
}

// look adds the files that the system finds at a path and below it, by their real paths.
func look(work, at string, found map[string]string) {
	target, err := filepath.EvalSymlinks(at)
	if err != nil {
		return
	}
	if _, seen := found[target]; seen || !strings.HasPrefix(target+"/", work) {
		return
	}

	content, _ := os.ReadFile(at)
	found[target] = string(content)
	entries, _ := os.ReadDir(at)
	for _, e := range entries {
		if e.Name() != ".git" {
			look(work, target+"/"+e.Name(), found)
		}
	}
}

// Whatever changes what a checkout finds is refused. An edit of a file, which changes no link or folder, is refused only then.
func TestProtectAgreesWithACheckout(t *testing.T) {
	seeds := 40
	if testing.Short() {
		seeds = 6
	}

	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			t.Parallel()
			r := newRig(t)
			rng := rand.New(rand.NewPCG(uint64(seed), 1))
			r.repo.Protect = []string{"a", "b", "c", "a/a", "a/b", "b/c", "c/a", "c/c", "a/c/b", "b/a/a"}
			for range 15 {
				changeTree(rng, r.dir+"/work/")
			}

			for round := range 4 {
				r.compareWithCheckout(rng, round%2 == 0)
			}
		})
	}
}

func (r *rig) compareWithCheckout(rng *rand.Rand, onlyEdit bool) {
	const commit = "git add -A; git commit -qm work --allow-empty; rm -rf ../fresh; git clone -q . ../fresh"
	checkout := func() map[string]map[string]string {
		fresh, _ := filepath.EvalSymlinks(r.dir + "/fresh")
		all := map[string]map[string]string{}
		for _, p := range r.repo.Protect {
			all[p] = map[string]string{}
			look(fresh+"/", fresh+"/"+p, all[p])
		}

		return all
	}
	r.begin(commit)
	before := checkout()

	if onlyEdit {
		files := strings.Fields(r.sh("find [a-d]* -type f | sort"))
		r.sh("echo more >>" + files[rng.IntN(len(files))])
	} else {
		changeTree(rng, r.dir+"/work/")
	}

	refusal := r.refusal(commit)
	for p, after := range checkout() {
		changed := !maps.Equal(before[p], after)
		refused := strings.Contains(refusal, "path `"+p+"`") || strings.Contains(refusal, "and `"+p+"`")
		if changed != refused && (changed || onlyEdit) {
			r.Errorf("%s had %v and has %v; the refusal is %q\n%s", p, before[p], after, refusal, r.sh("find [a-c] -ls; git show --raw"))
		}
	}
}

func FuzzParseTree(f *testing.F) {
	f.Add("100644 a b\x00" + strings.Repeat("\x00", 20) + "40000 c\x00" + strings.Repeat(" ", 20))
	f.Add("120000 a\x00short")
	f.Fuzz(func(t *testing.T, content string) {
		names, err := gitmirror.TreeNames(content)
		if err == nil && (len(names) == 0) != (content == "") {
			t.Errorf("got %q", names)
		}
	})
}
