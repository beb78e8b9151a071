package e2e_test

import (
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"github.com/seat-tenure/tenure/cmd/node/cli"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

func TestRestoreAScheduledBackupWithTheArchive(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for leases to lapse")
	}
	t.Parallel()
	identity, _ := age.GenerateX25519Identity() //nolint:staticcheck // Debian's age-keygen makes X25519 keys
	key := filepath.Join(t.TempDir(), "archive.key")
	archive.GenerateKey(key)
	evidence := t.TempDir()
	backups := t.TempDir()

	source := newLogServers(t, 1)
	stores := []string{"--archive-store", evidence, "--archive-key-file", key, "--archive-tick", "1s"}
	p := source.start(t, append(stores, "--company", fileOf(t, "company.yaml", string(fleettest.Echoes(1, ""))+"archive: {}\n"))...)[0]
	p.must(nil, "send", "s000", "--conversation", "hers", "--data", `"her marker"`, "--wait")
	fleettest.Eventually(t, time.Minute, "a segment is sealed", func() bool { return p.Log.Count("archive_sealed") > 0 })
	p.Kill()

	p = source.start(t, append(stores, "--backup-store", backups, "--backup-recipients", identity.Recipient().String())...)[0]
	fleettest.Eventually(t, time.Minute, "a backup is stored", func() bool { return p.Log.Count("backup_stored") > 0 })
	files, _ := filepath.Glob(backups + "/*.backup.age")
	p.must(nil, "erase", "--conversation", "hers", "--reason", "she asked", "--yes")

	if _, errs, code := p.tenure("backup", "verify", "--file", files[0]); code != 1 || !strings.Contains(errs, "--identity") {
		t.Errorf("without its key: exit code %d: %s", code, errs)
	}
	target := newLogServers(t, 1)
	restore := slices.Concat([]string{"backup", "restore", "--reason", "r", "--file", files[0], "--identity", fileOf(t, "key", identity.String()), "--archive", evidence}, target[0])
	if _, errs, code := p.tenure(restore...); code != 2 {
		t.Errorf("without --key: exit code %d: %s", code, errs)
	}

	restore = append(restore, "--key", key+".pub")
	fleettest.Eventually(t, time.Minute, "the archive has the backup and the erasure", func() bool {
		var planned struct{ Archive archiveReport }
		json.Unmarshal([]byte(p.must(nil, append(restore, "--dry-run", "-o", "json")...)), &planned)
		return planned.Archive.Recorded && len(planned.Archive.Erasures) == 1
	})
	p.Kill()

	chapters, _ := filepath.Glob(evidence + "/2*")
	os.Remove(filepath.Join(chapters[0], "0000000001.seg"))
	wantExits(t, []*running{launch(t, restore...)}, 1, "add --accept-damage")
	wantExits(t, []*running{launch(t, append(restore, "--accept-damage")...)}, 0, "the nodes will repeat the erasure of a conversation")

	p = target.start(t)[0]
	p.must(nil, "send", "s000", "--wait=1m")
	if strings.Contains(p.must(nil, "event", "export"), "her marker") {
		t.Error("the restored fleet works, and still has her words")
	}
	p.must(nil, "audit")
}

func TestBackupIntoAPipe(t *testing.T) {
	t.Parallel()
	server := newLogServers(t, 1)
	p := server.start(t, "--company", echoFile(t, 1))[0]
	file, summary, code := p.tenure("backup", "create", "--file", "-")
	if want := p.must(nil, "backup", "verify", "--file", fileOf(t, "backup", file)); code != 0 || !strings.HasSuffix(summary, want) {
		t.Errorf("exit code %d with %q, want %q", code, summary, want)
	}
	p.Kill()

	reader, closed := io.Pipe()
	reader.Close()
	var said strings.Builder
	code = cli.Run(t.Context(), append([]string{"backup", "create", "--file", "-"}, server[0]...), nil, closed, &said)
	if code != exitcode.Failed || !strings.Contains(said.String(), "the pipe was closed") {
		t.Errorf("a closed pipe: exit code %d: %s", code, &said)
	}
}

func TestUnusableStoresStopANode(t *testing.T) {
	t.Parallel()
	identity, _ := age.GenerateX25519Identity() //nolint:staticcheck // Debian's age-keygen makes X25519 keys
	missing := filepath.Join(t.TempDir(), "missing")
	for said, flags := range map[string][]string{
		"backup.store: the folder .* does not exist": {"--backup-store", missing, "--backup-recipients", identity.Recipient().String()},
		"archive.key_file: ":                         {"--archive-store", t.TempDir(), "--archive-key-file", missing},
	} {
		for _, command := range [][]string{{"config", "check"}, {"run"}} {
			wantExits(t, newLogServers(t, 1).launch(t, append(command, flags...)...), 78, said)
		}
	}
}
