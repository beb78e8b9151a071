package wrapper_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/job/sandbox/wrapper"
)

func TestMain(m *testing.M) {
	os.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	os.Setenv("GIT_CONFIG_NOSYSTEM", "1")
	os.Exit(m.Run())
}

// A rig has a forge's repository in the folder forge, and its checkout in work.
type rig struct {
	testing.TB
	root string
	plan wrapper.Plan
}

// newRig checks out what a script commits. The script can call `commit`, which adds all files.
func newRig(t testing.TB, script string) *rig {
	git, err := exec.LookPath("git")
	if err != nil {
		t.Skip(err)
	}

	r := &rig{TB: t, root: t.TempDir()}
	start := r.sh(".", `mkdir forge work tmp; cd forge; git init -q -b main --template=; git config uploadpack.allowFilter true
		git config user.name ada; git config user.email ada@example.org
		`+script+"\ngit rev-parse --verify HEAD")
	r.plan = wrapper.Plan{
		Git: git, URL: "file://" + r.root + "/forge", Seat: "dev", Start: start, Branch: "tenure/dev/7",
		Dir: filepath.Join(r.root, "work"), Tmp: filepath.Join(r.root, "tmp"),
	}

	if err := r.plan.Prepare(); err != nil {
		t.Fatal(err)
	}

	return r
}

// functions comes before each script.
const functions = `commit() { git add -A; git -c user.name=dev -c user.email=dev@tenure.invalid commit -q --allow-empty -m "${1-work}"; }` + "\n"

func (r *rig) sh(dir, script string) string {
	r.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(r.Context(), "sh", "-ec", functions+script)
	cmd.Dir = filepath.Join(r.root, dir)
	cmd.Stderr = &stderr

	out, err := cmd.Output()
	if err != nil {
		r.Fatalf("%s\n%v: %s%s", script, err, out, &stderr)
	}

	return strings.TrimSpace(string(out))
}

// collect returns the report, and gives the forge the branch pushed. That is the start if there is nothing to push.
func (r *rig) collect() wrapper.Report {
	r.Helper()
	report := r.plan.Collect()
	r.sh("forge", "git branch pushed "+r.plan.Start)
	if report.Refusal == "" {
		r.sh("forge", "test ! -s ../tmp/job-bundle || git fetch -q --no-recurse-submodules ../tmp/job-bundle HEAD:pushed")
	}

	return report
}

// changes returns what the forge's branch pushed has changed since a commit, such as "A:new M:old".
func (r *rig) changes(since string) string {
	r.Helper()
	return strings.Join(strings.Fields(r.sh("forge", "git diff --name-status --no-renames "+since+" pushed -- | tr '\t' :")), " ")
}
