package upgrade_test

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestBackupOfTheSecondRelease(t *testing.T) {
	needBuilds(t)
	t.Parallel()
	n := newSite(t, secondCompany).node("n").start(second).ready()
	n.storeMail()
	n.do("send keeper --id fact --wait")
	n.stop(syscall.SIGTERM)
	backup := func(args ...string) {
		must(t, n.dir, append([]string{current.program(), "backup", args[0], "--data-dir", "n.data", "--file", "backup"}, args[1:]...)...)
	}
	backup("create")
	n.start(second).ready().do("audit") // the backup has left nothing that the release cannot read
	n.stop(syscall.SIGTERM)

	if err := os.RemoveAll(filepath.Join(n.dir, "n.data")); err != nil {
		t.Fatal(err)
	}
	backup("restore", "--reason", "test", stoppedAtBackup)
	if out, err := run(t.Context(), n.dir, append([]string{second.program()}, n.flags...)...); err == nil || !strings.Contains(err.Error(), "format is 2") {
		t.Errorf("the release knows no epoch floor, and must refuse the restored log: %v\n%s", err, out)
	}
	n.start(current).ready().do("backup create --file raised")
	n.wantMail(second)
	n.await("memory recall keeper ferry", "leaves at noon")
}

// stoppedAtBackup has a restored fleet finish the open work of its backup, which it would otherwise park.
const stoppedAtBackup = "--stopped-at=2000-01-01T00:00:00Z"

// backUpAndRestore has the node's release back up its running fleet. This build restores that on an empty disk, starts,
// and writes a backup. If there is a way back, the release can read that.
func (n *node) backUpAndRestore(restoreFlags ...string) {
	release := n.build
	n.do("backup create --file backup")
	n.stop(syscall.SIGTERM)
	if err := os.RemoveAll(filepath.Join(n.dir, "n.data")); err != nil {
		n.t.Fatal(err)
	}

	restore := []string{current.program(), "backup", "restore", "--data-dir", "n.data", "--file", "backup", "--reason", "test", stoppedAtBackup}
	must(n.t, n.dir, append(restore, restoreFlags...)...)
	n.start(current).ready().do("backup create --file restored")
	must(n.t, n.dir, release.wayBack().program(), "backup", "verify", "--file", "restored")
}

func TestBackupOfLaterReleases(t *testing.T) {
	eachUpgrade(t, []build{third, fourth, fifth, sixth, seventh}, func(t *testing.T, release build) {
		n := newSite(t, companies[release]).node("n").start(release).ready()
		n.storeOffice("saved")
		n.storeMail()
		n.do("send keeper --id fact --wait")
		n.backUpAndRestore()
		n.finishOffice("saved", "lost") // a backup has no sandbox's folder
		n.wantMail(release)
		n.wantOfficeWorkedOnce("saved")
		n.await("memory recall keeper ferry", "leaves at noon")

		n.do("backup create --file upgraded")
		_, err := n.try(t.Context(), release, "backup verify --file upgraded")
		switch {
		case release.belowCurrent() && (err == nil || !strings.Contains(err.Error(), "newer build")):
			t.Errorf("the release must refuse a backup of a higher level: %v", err)
		case !release.belowCurrent() && err != nil:
			t.Errorf("the release must read a backup of its own level: %v", err)
		}
	})
}
