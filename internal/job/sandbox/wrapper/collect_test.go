package wrapper_test

import (
	"cmp"
	"strings"
	"testing"
)

const (
	plain = `echo 1 >a; echo 1 >b; commit`
	// crlf has a file that git calls modified after each checkout.
	crlf   = `printf 'x\r\n' >make.bat; commit; echo '*.bat text eol=crlf' >.gitattributes; git add .gitattributes; git commit -qm rules`
	lfs    = `echo pointer >old.csv; echo '*.csv filter=lfs -text' >.gitattributes; commit`
	module = `printf '[submodule "e"]\npath = e\nurl = ../e\n' >.gitmodules; git add .
		git update-index --add --cacheinfo 160000,1111111111111111111111111111111111111111,e; git commit -qm e`

	// theirs has the forge's default branch move on with what precedes it.
	theirs = "; git commit -qam theirs); git fetch -q; "
	// diverge makes two versions of the file a.
	diverge = `echo 2 >a; commit; (cd ../forge; echo 3 >a` + theirs
	pull    = `(cd ../forge; echo 2 >a; commit; git update-ref refs/pull/5/head HEAD; git reset -q --hard HEAD~); `
	merge   = "git merge -q origin/main || true; "
	// example appends conflict markers to the file that follows it.
	example = `printf '<<<<<<< a\n=======\n>>>>>>> b\n' >>`
)

// endings are the ways in which a command can leave its checkout, and what is pushed then.
var endings = map[string]struct {
	forge, command   string
	changes, refusal string
	notes            []string // each is in one note, and there are no others
}{
	"nothing":         {command: `true`},
	"uncommitted":     {command: `echo 2 >a; rm b; echo 1 >c`, changes: "M:a D:b A:c"},
	"leftovers":       {command: `echo 2 >a; commit; mkdir d; touch d/e nohup.out`, changes: "M:a A:d/e A:nohup.out", notes: []string{"own commits: `d/e`, `nohup.out`."}},
	"ignored":         {command: `echo lib >.gitignore; mkdir -p lib/x; touch lib/x/y`, changes: "A:.gitignore", notes: []string{"ignores them: `lib/`."}},
	"stale locks":     {command: `echo 2 >a; touch .git/index.lock .git/HEAD.lock .git/refs/heads/tenure/dev/7.lock`, changes: "M:a"},
	"hidden by flags": {command: `git update-index --assume-unchanged a; git update-index --skip-worktree b; echo 2 | tee a >b`, changes: "M:a M:b"},
	"sparse":          {forge: `mkdir d e; touch d/f e/f; commit`, command: `git sparse-checkout set d; echo 2 >d/f`, changes: "M:d/f"},
	"stash":           {command: `echo 2 >a; git stash -q`, notes: []string{"`git stash`"}},
	"reset":           {forge: plain + `; echo 2 >a; commit`, command: `git reset -q --hard HEAD~`, notes: []string{"reset the branch"}},
	"side branch":     {command: `git checkout -qb try; echo 2 >a; commit; git checkout -q -; echo 2 >b`, changes: "M:b", notes: []string{"other branches were left out: `try`."}},
	"in the way": {
		command: `echo 2 >a; commit; git checkout -q main; echo 3 | tee a b >c`, changes: "M:a A:c",
		notes: []string{"own commits: `c`.", "has the commits: `a`, `b`."},
	},
	"caches":                      {command: `echo '*.pyc' >>.git/info/exclude; mkdir __pycache__ .c; touch __pycache__/a.pyc .c/CACHEDIR.TAG; echo '*' >.c/.gitignore`},
	"detached":                    {command: `git checkout -q --detach; echo 2 >a; commit; git checkout -q -`, notes: []string{"on no branch"}},
	"a colleague's branch":        {command: `(cd ../forge; git checkout -qb hers; echo 2 >a; commit; git checkout -q main); git fetch -q; git checkout -q hers`, notes: []string{"had fetched"}},
	"a pull request":              {command: pull + `git fetch -q -j 2 origin pull/5/head:five; git fetch -q`},
	"a pull request, checked out": {command: pull + `git fetch -q origin pull/5/head; git checkout -q FETCH_HEAD`, notes: []string{"had fetched"}},
	"another clone":               {command: `git clone -q ../forge ../copy; (cd ../copy; echo 2 >a; commit); git fetch -q ../copy main:mine`, changes: "M:a", notes: []string{"branch `mine`"}},
	"another remote":              {command: `git checkout -qb fix; echo 2 >a; commit; git init -q --bare ../b; git remote add b ../b; git push -q b fix`, changes: "M:a"},
	"a branch called origin":      {command: `git checkout -qb cors-origin; echo 2 >a; commit; git fetch -q . cors-origin:main`, changes: "M:a"},
	"amended":                     {command: `echo 2 >a; commit; echo 3 >b; git commit -qa --amend -m both`, changes: "M:a M:b"},
	"modes and links":             {command: `chmod +x a; rm b; ln -s a b`, changes: "M:a T:b"},
	"added by force":              {command: `echo lib >.gitignore; touch lib; git add -f lib`, changes: "A:.gitignore A:lib"},
	"intended":                    {command: `echo 1 >c; touch d; git add -N c d`, changes: "A:c A:d"},
	"split index":                 {command: `git update-index --split-index; echo 2 >a`, changes: "M:a"},
	"no repository":               {command: `rm -rf .git`, refusal: "the command succeeded, but Tenure failed"},

	"merge":                    {command: diverge + merge, refusal: "conflict in `a`"},
	"merge, staged":            {command: diverge + merge + `git add a`, refusal: "conflict in `a`"},
	"merge, committed":         {command: diverge + merge + `git commit -qam done`, refusal: "conflict in `a`"},
	"merge, forgotten":         {command: diverge + merge + `git commit -qam done; git checkout -q main; git checkout -q -`, refusal: "conflict in `a`"},
	"merge, half resolved":     {command: diverge + merge + `sed -i '/^[<>]/d' a`, changes: "M:a", notes: []string{"look like conflict markers: `a`."}},
	"merge, with a heading":    {command: diverge + merge + `printf 'License\n=======\n' >a`, changes: "M:a", notes: []string{"look like conflict markers: `a`."}},
	"heading":                  {command: `printf 'License\n=======\n' >a`, changes: "M:a"},
	"merge, no diff":           {command: `echo 'a -diff' >.gitattributes; ` + diverge + merge, refusal: "conflict in `a`"},
	"merge, driver":            {command: `echo 'a merge=x' >.gitattributes; git config merge.x.driver false; ` + diverge + merge, refusal: "conflict in `a`"},
	"merge, autostash":         {command: diverge + `echo 2 >b; git merge --autostash origin/main || echo 2 >a`, changes: "M:a", notes: []string{"`git stash`"}},
	"merge, resolved":          {command: diverge + merge + `echo 2 >a`, changes: "M:a"},
	"cherry-pick":              {command: diverge + `git cherry-pick origin/main || true`, refusal: "conflict in `a`"},
	"stash, popped and staged": {command: `echo 2 >a; git stash -q; echo 3 >a; commit; git stash pop || git add a`, refusal: "conflict in `a`"},
	"revert":                   {command: `echo 2 >a; commit; echo 3 >a; commit; git revert HEAD~ || true`, refusal: "conflict in `a`"},
	"rebase":                   {command: diverge + `git rebase origin/main || true`, refusal: "a rebase, and left a conflict in `a`"},
	"rebase, resolved":         {command: diverge + `git rebase origin/main || echo 4 >a; git add a`, refusal: "did not finish a rebase"},
	"am":                       {command: diverge + `git format-patch -1 --stdout origin/main | git am || true`, refusal: "`git am`"},
	"picks":                    {command: diverge + `(cd ../forge; echo 3 >b` + theirs + `git cherry-pick ..origin/main || echo 4 >a`, refusal: "a series of"},
	"binary":                   {command: `printf '2\0' >a; commit; (cd ../forge; echo 3 >a` + theirs + merge, refusal: "conflict in `a`"},
	"binary, resolved":         {command: `printf '2\0' >a; commit; (cd ../forge; echo 3 >a` + theirs + merge + `git checkout --theirs a`, changes: "M:a"},
	"never merged":             {command: `echo 'a -merge' >.gitattributes; ` + diverge + merge, refusal: "conflict in `a`"},
	"deleted":                  {command: `rm a; commit; (cd ../forge; echo 3 >a` + theirs + merge, refusal: "conflict in `a`"},
	"deleted, resolved":        {command: `rm a; commit; (cd ../forge; echo 3 >a` + theirs + merge + `rm a`, changes: "D:a"},
	"example":                  {command: `printf '<<<<<<< a\n=======\n>>>>>>> b\n' >howto`, refusal: "adds conflict markers to `howto`"},
	"markers, in an old file":  {command: example + `a`, refusal: "adds conflict markers to `a`"},
	"markers, committed":       {command: example + `howto; commit`, refusal: "adds conflict markers to `howto`"},
	"markers, taken back":      {command: example + `howto; commit; echo 1 >howto`, changes: "A:howto", notes: []string{"left out of its own commits: `howto`."}},
	"markers, beside others":   {forge: example + `howto; commit`, command: example + `howto`, changes: "M:howto", notes: []string{"look like conflict markers: `howto`."}},
	"markers, moved":           {forge: example + `howto; commit`, command: `mv howto manual`, changes: "D:howto A:manual"},
	"markers, from the forge":  {command: `touch f; commit; (cd ../forge; ` + example + `howto; git add howto` + theirs + merge, changes: "A:f A:howto"},
	"a heading":                {command: `printf 'Heading\n=======\n' >howto`, changes: "A:howto"},
	"old example": {
		forge:   `printf '1\n\n\n\n<<<<<<< a\n>>>>>>> b\n' | tee a >old; commit`,
		command: `sed -i 1s/1/2/ a; commit; (cd ../forge; sed -i 1s/1/3/ a` + theirs + merge + `sed 1s/1/4/ old >a`, changes: "M:a",
	},

	"repository":            {command: `git init -q d; touch d/f`, changes: "A:d/f", notes: []string{"history: `d`."}},
	"repository, committed": {command: `git init -q d; (cd d; touch f; commit); commit`, changes: "A:d/f", notes: []string{"own commits: `d/f`.", "history: `d`."}},
	"repository, removed":   {command: `git init -q d; (cd d; touch f; commit); git add -A; rm -rf d/.git; commit`, changes: "A:d/f", notes: []string{"own commits: `d/f`."}},
	"repositories":          {command: `git init -q a2; git init -q a2/e; touch a2/e/f`, changes: "A:a2/e/f", notes: []string{"history: `a2/e`, `a2`."}},
	"repository for a file": {command: `rm a; git init -q a; (cd a; touch f; commit)`, changes: "D:a A:a/f", notes: []string{"history: `a`."}},
	"worktree":              {command: `git worktree add -q d/w; touch d/w/f d/g`, changes: "A:d/g", notes: []string{"that the branch has: `d/w`."}},
	"worktree with work":    {command: `git worktree add -q w; cd w; touch f; commit`, changes: "A:f", notes: []string{"from the branch `w`", "that the branch has: `w`."}},
	"submodule":             {forge: module, command: `touch e/f g`, changes: "A:g", notes: []string{"submodules were left out: `e`."}},
	"submodule, no commit":  {forge: module, command: `git init -q e; touch e/f`, notes: []string{"submodules were left out: `e`."}},
	"submodule, committed":  {forge: module, command: `git init -q e; (cd e; touch f; commit); commit`, notes: []string{"submodules were left out: `e`."}},
	"submodule, raised":     {forge: module, command: `git clone -q ../forge e; commit`, changes: "M:e"},
	"submodule, cloned":     {forge: module, command: `git clone -q ../forge e; commit; echo 2 >e/f`, changes: "M:e", notes: []string{"submodules were left out: `e`."}},

	"line ends":             {forge: crlf, command: `touch make.bat`},
	"line ends, commit -a":  {forge: crlf, command: `touch f; commit`, changes: "A:f"},
	"line ends, edited":     {forge: crlf, command: `printf 'y\r\n' >>make.bat`, changes: "M:make.bat"},
	"line ends, on purpose": {forge: crlf, command: `git add --renormalize .`, changes: "M:make.bat"},
	"line ends, merged":     {command: `(cd ../forge; ` + crlf + `); git pull -q origin main; touch f`, changes: "A:.gitattributes A:f A:make.bat"},
	"attributes added":      {forge: `printf 'x\r\n' >a; commit`, command: `echo '* text' >.gitattributes`, changes: "A:.gitattributes"},
	"attributes removed":    {forge: `echo 'a eol=crlf' >.gitattributes; echo x >a; commit`, command: `git rm -q .gitattributes`, changes: "D:.gitattributes"},

	"LFS":          {forge: lfs, command: `echo 1 >>old.csv; touch new.csv`, refusal: "`new.csv`, `old.csv` in Git LFS"},
	"LFS, merged":  {forge: lfs, command: `touch f; commit; (cd ../forge; echo 2 >old.csv` + theirs + merge, changes: "A:f M:old.csv"},
	"LFS, moved":   {forge: lfs, command: `git mv old.csv new.csv`, changes: "A:new.csv D:old.csv"},
	"LFS, removed": {forge: lfs, command: `rm old.csv`, changes: "D:old.csv"},
}

func TestWhatIsPushed(t *testing.T) {
	for name, c := range endings {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t, cmp.Or(c.forge, plain))
			r.sh("work", c.command)

			report := r.collect()
			if got := r.changes(r.plan.Start); got != c.changes {
				t.Errorf("pushed %q, want %q", got, c.changes)
			}
			if !strings.Contains(report.Refusal, c.refusal) || (c.refusal == "") != (report.Refusal == "") {
				t.Errorf("the refusal is %q, want %q", report.Refusal, c.refusal)
			}

			notes := strings.FieldsFunc(report.Notes, func(r rune) bool { return r == '\n' })
			if len(notes) != len(c.notes) {
				t.Fatalf("the notes are %q, want %q", notes, c.notes)
			}
			for i, want := range c.notes {
				if !strings.Contains(notes[i], want) {
					t.Errorf("the note %q lacks %q", notes[i], want)
				}
			}
		})
	}
}

func TestResolvedMergeKeepsBothParents(t *testing.T) {
	r := newRig(t, plain)
	r.sh("work", diverge+merge+"echo 2 >a")
	r.collect()

	if missing := r.sh("forge", "git rev-list main ^pushed"); missing != "" {
		t.Errorf("the branch lacks %s", missing)
	}
}

func TestHistoryNeedsNoFetch(t *testing.T) {
	r := newRig(t, `for i in 1 2 3; do echo $i >>a; commit; done`)
	if got := r.sh("work", "mv ../forge ../gone; git blame -s a | wc -l"); got != "3" {
		t.Errorf("got %s lines", got)
	}
}

func TestLargeFileIsNamed(t *testing.T) {
	if testing.Short() {
		t.Skip("git has to compress 256 MiB")
	}

	r := newRig(t, plain)
	r.sh("work", "git config core.compression 1; truncate -s 256M 'the video'")
	if report := r.collect(); !strings.Contains(report.Refusal, "`the video` has 256 MiB") {
		t.Errorf("got %+v", report)
	}
}
