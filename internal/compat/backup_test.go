package compat_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestBackupOfThePreviousRelease(t *testing.T) {
	needBuilds(t)
	t.Parallel()
	n := newSite(t, previousCompany).node("n").start(previous).ready()
	n.storeMail()
	n.do("send keeper --id fact --wait")
	if out, err := n.try(t.Context(), current, "backup create --file backup"); err == nil || !strings.Contains(err.Error(), "too old") {
		t.Errorf("a backup through the old node: %v\n%s", err, out)
	}
	n.stop(syscall.SIGTERM)
	backup := func(args ...string) {
		must(t, n.dir, append([]string{current.program(), "backup", args[0], "--data-dir", "n.data", "--file", "backup"}, args[1:]...)...)
	}
	backup("create")
	n.start(previous).ready().do("audit") // the backup has left nothing that the release cannot read
	n.stop(syscall.SIGTERM)

	if err := os.RemoveAll(filepath.Join(n.dir, "n.data")); err != nil {
		t.Fatal(err)
	}
	backup("restore", "--reason", "test")
	if out, err := run(t.Context(), n.dir, append([]string{previous.program()}, n.flags...)...); err == nil || !strings.Contains(err.Error(), "format is 2") {
		t.Errorf("the release knows no epoch floor, and must refuse the restored log: %v\n%s", err, out)
	}
	n.start(current).ready().do("backup create --file at-level-1")
	n.wantMail()
	n.await("memory recall keeper ferry", "leaves at noon")
}
