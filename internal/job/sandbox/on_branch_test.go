package sandbox_test

import (
	"os/exec"
	"path/filepath"
	"testing"
)

func TestOnBranchGoesOnAfterLostLaunches(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil {
		t.Skip(err)
	}

	script, _ := filepath.Abs("../../../examples/coding/on-branch.sh")
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", `export GIT_CONFIG_GLOBAL=/dev/null; git init --quiet --bare repository
export REPOSITORY=$PWD/repository JOB_ID=job-1 JOB_SEAT=dev JOB_RESEEDED=1
for n in 2 10 12; do mkdir $n; (cd $n; JOB_LAUNCH=$n "$0" touch $n >&2); done
ls 12`, script)
	cmd.Dir = t.TempDir()
	cmd.Stderr = t.Output()

	if files, err := cmd.Output(); err != nil || string(files) != "10\n12\n2\n" {
		t.Errorf("the last launch has the files %q: %v", files, err)
	}
}
