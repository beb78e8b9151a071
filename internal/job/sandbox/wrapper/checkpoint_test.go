package wrapper_test

import (
	"bytes"
	"cmp"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/job/sandbox/wrapper"
)

const secret = "a-secret-of-the-role"

// begin returns the saver of a launch in the rig's checkout.
func (r *rig) begin() *wrapper.Saver {
	r.Helper()
	r.plan.Every = time.Millisecond
	s, err := r.plan.Begin(secret)
	if err != nil {
		r.Fatal(err)
	}
	r.plan = s.Plan()

	return s
}

// checkpoint returns the newest one, or nil.
func (r *rig) checkpoint() []byte {
	data, _ := os.ReadFile(filepath.Join(r.plan.Tmp, wrapper.CheckpointFile))
	return data
}

// retry loses the sandbox, and begins a launch from a checkpoint.
func (r *rig) retry(checkpoint []byte) *wrapper.Saver {
	r.Helper()
	r.sh(".", "rm -rf work tmp; mkdir work tmp")
	if err := os.WriteFile(filepath.Join(r.plan.Tmp, wrapper.ResumeFile), checkpoint, 0o600); err != nil {
		r.Fatal(err)
	}

	old := r.plan
	r.plan = wrapper.Plan{
		Git: old.Git, URL: old.URL, Seat: old.Seat, Start: old.Start, Branch: old.Branch, Dir: old.Dir, Tmp: old.Tmp,
		Resume: checkpoint != nil,
	}

	return r.begin()
}

// save makes a try that must not fail, and checks that it has left the command's repository as it was.
func (r *rig) save(s *wrapper.Saver) {
	r.Helper()
	const repository = `touch -c -d '1 hour ago' .git/index.lock; find .git -type f -exec cksum {} + | sort`
	before := r.sh("work", repository)
	s.Save()

	if s.Failures() > 0 {
		for range 6 {
			s.Save()
		}
		r.Fatalf("the try has failed: %s", s.Skipped)
	}
	if after := r.sh("work", repository); after != before {
		r.Errorf("the repository was\n%s\nand is\n%s", before, after)
	}
}

var quoted = regexp.MustCompile("`[^`]+")

// A retry that changes nothing pushes what the lost launch would have pushed.
func TestRestoredWorkIsPushed(t *testing.T) {
	// These leave nothing that a checkpoint would have, so the retry starts from nothing.
	unsaved := map[string]bool{"detached": true, "submodule, no commit": true}

	for name, c := range endings {
		if name == "no repository" {
			continue
		}

		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t, cmp.Or(c.forge, plain))
			s := r.begin()
			r.sh("work", c.command)
			r.save(s)

			if c.refusal != "" && !strings.Contains(c.refusal, "LFS") && !strings.Contains(c.refusal, "adds conflict markers") {
				if r.checkpoint() != nil || !strings.Contains(s.Skipped, "conflict or a rebase") {
					t.Errorf("unfinished work: got %+v", s.Saving)
				}
				return
			}

			checkpoint := r.checkpoint()
			if next := r.retry(checkpoint); s.Skipped != "" || next.Restored != (checkpoint != nil) {
				t.Fatalf("got %+v, and then %+v", s.Saving, next.Saving)
			}

			report := r.collect()
			if got := r.changes(r.plan.Start); got != c.changes || !strings.Contains(report.Refusal, c.refusal) {
				t.Errorf("pushed %q, want %q; the report is %+v", got, c.changes, report)
			}
			for _, note := range c.notes {
				names := quoted.FindString(note)
				if !strings.Contains(report.Notes, cmp.Or(names, note)) && !unsaved[name] {
					t.Errorf("the notes %q lack %q", report.Notes, note)
				}
			}
		})
	}
}

func TestCheckpointRestoresTheCheckout(t *testing.T) {
	seeds := 100
	if testing.Short() {
		seeds = 20
	}
	first, _ := strconv.Atoi(os.Getenv("TENURE_SEED")) // 0 without it

	for seed := first; seed < first+seeds; seed++ {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			t.Parallel()
			w := &world{Rand: rand.New(rand.NewPCG(uint64(seed), 1))}
			repository := w.repository()
			script, refusal := w.command()
			script = strings.TrimSuffix(script, "touch .git/index.lock") + w.pick("", "", "git stash -q || true\n"+w.changes(3))
			t.Logf("the repository:\n%s\nthe command:\n%s", repository, script)

			r := newRig(t, repository)
			s := r.begin()
			before := r.filesIn("work")
			r.sh("work", script)
			r.save(s)
			if (s.Skipped != "") != (r.plan.Collect().Refusal != "") {
				t.Fatalf("got %+v for the refusal %q", s.Saving, refusal)
			}
			if s.Skipped != "" || r.checkpoint() == nil {
				return
			}

			const history = `git branch --show-current; git log --format='%H %s'; git stash list --format=%H; cat .git/MERGE_HEAD || true`
			const tree = "git rev-parse pushed^{tree}; git branch -qD pushed"
			after := r.filesIn("work")
			want := r.sh("work", history)
			r.collect()
			wantTree := r.sh("forge", tree)

			if next := r.retry(r.checkpoint()); !next.Restored {
				t.Fatalf("got %+v", next.Saving)
			}
			if got := r.sh("work", history); got != want {
				t.Errorf("the history is\n%s\nwant\n%s", got, want)
			}
			r.checkPushed(r.collect(), before, after)
			if got := r.sh("forge", tree); got != wantTree {
				t.Errorf("the retry pushes the tree %s, and the lost launch would have pushed %s", got, wantTree)
			}
		})
	}
}

func TestUncommittedFilesStayUncommitted(t *testing.T) {
	r := newRig(t, plain)
	s := r.begin()
	r.sh("work", `echo 2 >a; commit mine; echo 3 >a; git stash -q; echo 4 >a; git add a; echo 5 >a; rm b; echo 1 >c`)
	r.save(s)

	const state = `git status --porcelain --branch; git log --oneline; git diff; git diff --cached; git stash list; git stash show -p`
	want := r.sh("work", state)
	files := r.filesIn("work")
	r.retry(r.checkpoint())
	if got := r.sh("work", state); got != want || !maps.Equal(files, r.filesIn("work")) {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestOnlyNewWorkMakesACheckpoint(t *testing.T) {
	r := newRig(t, crlf)
	s := r.begin()
	if r.save(s); r.checkpoint() != nil {
		t.Error("a launch without work has replaced the checkpoint of an earlier one")
	}

	r.sh("work", "echo 1 >first; commit; echo 1 >second")
	r.save(s)
	first := r.checkpoint()
	r.sh("work", "rm ../tmp/job-checkpoint; touch *")
	if r.save(s); r.checkpoint() != nil {
		t.Error("unchanged work was saved again")
	}

	s = r.retry(first)
	if r.save(s); r.checkpoint() != nil || s.Digest != "" {
		t.Error("restored work was saved again")
	}

	r.sh("work", "echo 1 >third")
	r.save(s)
	r.retry(r.checkpoint())
	r.collect()
	if got := r.changes(r.plan.Start); got != "A:first A:second A:third" {
		t.Errorf("the third launch has pushed %q", got)
	}
}

func TestEachChangeIsNoticed(t *testing.T) {
	for name, c := range map[string]struct{ before, change string }{
		"modified again":    {`echo 2 >a`, `echo 3 >a`},
		"untracked":         {`echo 2 >c`, `chmod +x c`},
		"deleted":           {`echo 2 >a`, `rm a`},
		"committed":         {`echo 2 >a; git add a`, `git commit -qm two`},
		"hidden by a flag":  {`git update-index --assume-unchanged a`, `echo 2 >a`},
		"in a repository":   {`git init -q d; touch d/f`, `echo 2 >d/f`},
		"added as a module": {`git init -q d; (cd d; touch f; commit); git add -A; rm -rf d/.git`, `echo 2 >d/f`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t, plain)
			s := r.begin()
			r.sh("work", c.before)
			r.save(s)
			older := s.Digest

			r.sh("work", c.change)
			if r.save(s); s.Digest == older {
				t.Errorf("there is no new checkpoint: %+v", s.Saving)
			}
		})
	}
}

func TestOlderCheckpointStays(t *testing.T) {
	for name, c := range map[string]struct {
		command, undo, why string
		tries              int // after which the reason is given
	}{
		"large":            {`head -c 8400000 /dev/urandom >big`, `rm big`, "8 MiB, and its largest file is `big`", 1},
		"huge":             {`truncate -s 1T huge`, `rm huge`, "largest file is `huge`", 1},
		"huge and tracked": {`truncate -s 1T b`, `rm b`, "largest file is `b`", 1},
		"huge, intended":   {`touch c; git add -N c; truncate -s 1T c`, `rm c`, "largest file is `c`", 1},
		"secret":           {`echo ` + secret + ` >.env`, `echo .env >.gitignore`, "a secret", 1},
		"secret, staged":   {`echo ` + secret + ` >b; git add b; echo 1 >b`, `git add b`, "a secret", 1},
		"secret, stashed":  {`echo ` + secret + ` >b; git stash -q`, `git stash drop; echo 3 >a`, "a secret", 1},
		"secret message":   {`commit ` + secret, `git commit -q --amend -m work`, "a secret", 1},
		"secret branch":    {`git checkout -qb ` + secret, `git checkout -q -`, "a secret", 1},
		"conflict":         {diverge + merge, `echo 4 >a`, "conflict", 1},
		"locked":           {`echo 2 >b; touch .git/index.lock`, `rm .git/index.lock`, "own git was changing", 7},
		"failing filter": {
			`echo 2 >b; echo 'b filter=x' >.gitattributes; git config filter.x.clean false; git config filter.x.required true`,
			`rm .gitattributes`, "keeps failing", 7,
		},
		// The filter stands in for a git of the command that runs in the middle of a try.
		"git meanwhile": {
			`echo 2 >c; echo 'c filter=x' >.gitattributes; git config filter.x.clean 'git branch b$$; cat'`,
			`rm .gitattributes`, "own git was changing", 7,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t, plain)
			s := r.begin()
			r.sh("work", "git config core.compression 0; echo 2 >a")
			r.save(s)
			older := r.checkpoint()

			r.sh("work", c.command)
			for try := 1; try <= c.tries+1; try++ {
				s.Save()
				if strings.Contains(s.Skipped, c.why) != (try >= c.tries) || !bytes.Equal(r.checkpoint(), older) {
					t.Fatalf("try %d: got %+v", try, s.Saving)
				}
			}

			r.sh("work", c.undo+"; touch new")
			if r.save(s); s.Skipped != "" || bytes.Equal(r.checkpoint(), older) {
				t.Errorf("afterwards: got %+v", s.Saving)
			}
		})
	}
}

func TestBrokenCheckpointStartsAfresh(t *testing.T) {
	r := newRig(t, plain)
	s := r.begin()
	r.sh("work", "echo 2 >a; commit; echo 1 >c")
	r.save(s)
	whole := r.checkpoint()

	for name, broken := range map[string][]byte{
		"no manifest":   []byte("PACK"),
		"cut":           whole[:len(whole)-30],
		"another start": bytes.Replace(whole, []byte(r.plan.Start), bytes.Repeat([]byte("1"), 40), 1),
		"fails late":    bytes.Replace(whole, []byte(`"Branches":{`), []byte(`"Branches":{"a..b":"HEAD",`), 1),
	} {
		s := r.retry(broken)
		r.save(s)
		state := r.sh("work", "git status --porcelain --branch; git rev-parse HEAD")
		isClean := state == "## tenure/dev/7\n"+r.plan.Start && r.checkpoint() == nil
		if s.Restored || s.Afresh == "" || !isClean {
			t.Errorf("%s: got %+v and %s", name, s.Saving, state)
		}
	}
}

// The clone lacks files above 1 MiB, unless they are checked out.
func TestCheckpointOfAPartialClone(t *testing.T) {
	r := newRig(t, `seq 300000 >big; commit; seq 300001 >big; commit`)
	s := r.begin()
	r.sh("work", `echo more >>big; commit; (cd ../forge; seq 400000 >theirs; commit); git pull -q --no-rebase --no-edit origin main; echo more >>theirs`)
	r.save(s)
	r.sh("forge", "seq 500000 >theirs; commit")

	files := r.filesIn("work")
	checkpoint := r.checkpoint()
	if s := r.retry(checkpoint); !s.Restored || len(checkpoint) > 10<<10 || !maps.Equal(files, r.filesIn("work")) {
		t.Errorf("got %+v from %d bytes", s.Saving, len(checkpoint))
	}
}

func TestSavingNeverDisturbsTheCommandsGit(t *testing.T) {
	r := newRig(t, plain)
	s := r.begin()
	r.sh("work", `mkdir .git/hooks || true; for hook in post-index-change reference-transaction; do
		printf '#!/bin/sh\n[ -n "$MINE" ] || touch ../hooked' >.git/hooks/$hook; chmod +x .git/hooks/$hook; done`)

	finish := s.Start()
	r.sh("work", `export MINE=1; for i in $(seq 25); do
		echo $i >>a; mkdir -p d; touch d/$i; git stash -qu; git checkout -q main; git checkout -q -; git stash pop -q; commit; rm -r d
		[ $((i % 10)) != 0 ] || git gc -q --prune=now
	done; git fsck; test ! -e ../hooked`)
	finish()

	r.retry(r.checkpoint())
	if got := r.sh("work", "git rev-list --count HEAD; git status --porcelain"); got != "26\n D d/25" {
		t.Errorf("the last checkpoint has %q", got)
	}
}

func FuzzDecodeCheckpoint(f *testing.F) {
	f.Add([]byte(`{"Start":"a","Branches":{"b":"c"}}` + "\nPACK\n"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if _, pack, err := wrapper.Decode(data); err == nil && (!bytes.HasSuffix(data, pack) || len(pack) == len(data)) {
			t.Errorf("got the pack %q", pack)
		}
	})
}

// processorTime includes that of git.
func processorTime() (sum time.Duration) {
	for _, who := range []int{syscall.RUSAGE_SELF, syscall.RUSAGE_CHILDREN} {
		var usage syscall.Rusage
		syscall.Getrusage(who, &usage)
		sum += time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
	}

	return sum
}

func BenchmarkCheckpoint(b *testing.B) {
	r := newRig(b, `for d in $(seq 500); do mkdir $d; for f in $(seq 100); do echo $d $f >$d/$f; done; done; git config gc.auto 0; commit`)
	s := r.begin()
	r.sh("work", "sleep 1; git status") // as an agent does; until then git reads each file that is as new as the index

	for name, command := range map[string]string{"unchanged": "true", "changed": "echo 1 >>1/1"} {
		b.Run(name+" among 50000 files", func(b *testing.B) {
			s.Save()
			before := processorTime()
			for b.Loop() {
				r.sh("work", command)
				if s.Save(); s.Failures() > 0 || s.Skipped != "" {
					b.Fatalf("got %+v", s.Saving)
				}
			}
			b.ReportMetric((processorTime()-before).Seconds()/float64(b.N), "cpu-s/op")
		})
	}
}

// The node of the retry may know a secret that the first did not.
func TestRestoredWorkIsSearchedForSecrets(t *testing.T) {
	r := newRig(t, plain)
	r.plan.Every = time.Hour
	s, err := r.plan.Begin()
	if err != nil {
		t.Fatal(err)
	}
	r.sh("work", "echo "+secret+" >a; commit; echo 2 >a")
	r.save(s)

	r.retry(r.checkpoint())
	if report := r.collect(); !strings.Contains(report.Refusal, "a secret") {
		t.Errorf("got %+v", report)
	}
}
