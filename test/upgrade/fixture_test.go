package upgrade_test

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker"
)

// fixtures has a data directory and a backup that release 0.6.0 wrote, and the programs of their company. Its README
// says what they hold.
const fixtures = root + "/testdata/releases/" + string(seventh)

const (
	storedEpoch  = 2                   // of every seat in the fixtures
	versionStays = 30 * 24 * time.Hour // the default of retention.versions
	parkedStays  = 90 * 24 * time.Hour // the maximum age of DEAD
)

// storedAt is the start of the day on which the fixtures were written.
var storedAt = time.Date(2027, time.January, 6, 0, 0, 0, 0, time.UTC)

// If a test fails on one of these files, mend the code: never edit the file, or record it again.
func TestFixturesAreFrozen(t *testing.T) {
	for name, want := range map[string]string{
		"agent.sh":     "77358f09682aeed428be5b29b027058f81170753d062535cb6f3a4929feb07ec",
		"data.tar.gz":  "093ba8cc6a5bc2d928b0e739d5277eaac225ac993dd0bf6a2630bfe7b7e9845f",
		"fleet.backup": "5487d1b48d4fb71ca434a9a4b9bc41c37c79f63a412120680b1e068779e76c16",
		"shop.sh":      "e5c11381f8be19dffc6e2f46fa9d2eafe2165b6471a23efbfb9e4465befbecfc",
	} {
		if got := fmt.Sprintf("%x", sha256.Sum256([]byte(readFile(t, filepath.Join(fixtures, name))))); got != want {
			t.Errorf("%s has changed (SHA-256 %s): restore it from git", name, got)
		}
	}
}

func TestStoredDataOpensWhole(t *testing.T) {
	t.Parallel()

	n := fixtureNode(t)
	must(t, n.dir, "tar", "-xzof", "data.tar.gz")
	must(t, n.dir, "rm", "-rf", "n.data/ID", "n.data/started") // or a node refuses it while this test runs on another copy
	n.start(current).ready()
	n.wantWhole()
}

func TestStoredBackupRestoresWhole(t *testing.T) {
	t.Parallel()

	n := fixtureNode(t)
	must(t, n.dir, current.program(), "backup", "verify", "--file", "fleet.backup")
	must(t, n.dir, current.program(), "backup", "restore", "--data-dir", "n.data", "--file", "fleet.backup", "--reason", "test", stoppedAtBackup)
	n.start(current).ready()
	n.wantWhole()
}

// A replay shows the messages as they were at the backup, so it finds at any date what a node would drop for its age.
func TestStoredBackupKeepsWhatExpires(t *testing.T) {
	t.Parallel()

	n := fixtureNode(t)
	must(t, n.dir, "sh", "-c", "gunzip <fleet.backup >backup.jsonl")
	n.flags = []string{"replay", "backup.jsonl", "--listen", n.addr}
	n.start(current).await("seat ls", "idle")

	n.wantCompletion()
	n.wantParkedMail()
	n.wantOlderVersion()
}

// fixtureNode prepares a node in a copy of the fixtures. It has no company file, so it can only run the stored company.
func fixtureNode(t *testing.T) *node {
	t.Helper()
	needCurrent(t)

	s := site{t, t.TempDir()}
	if err := os.CopyFS(s.dir, os.DirFS(fixtures)); err != nil {
		t.Fatal(err)
	}

	n := s.node("n")
	i := slices.Index(n.flags, "--company")
	n.flags = slices.Delete(n.flags, i, i+2)

	return n
}

func (n *node) wantCompletion() {
	n.do("turn explain idle done -o json", `"outcome": "completed"`, `"text": "done"`)
}

func (n *node) wantParkedMail() {
	n.do("inbox parked idle -o json", `"odd"`)
}

func (n *node) wantOlderVersion() {
	n.await("page get hours.md --version 1", "opens at nine")
}

// wantWhole checks all that the fixtures hold, and finishes their open work.
func (n *node) wantWhole() {
	n.wantRisenEpochs()

	// A node drops these three when they are too old, also after a restore. TestStoredBackupKeepsWhatExpires still has them.
	age := time.Since(storedAt)
	if age < broker.CompletionsStay {
		n.wantCompletion()
	}
	if age < parkedStays {
		n.wantParkedMail()
	}
	if age < versionStays {
		n.wantOlderVersion()
	}

	n.wantStoredMail()
	n.await("memory recall keeper ferry", "leaves at noon")
	n.wantStoredEstate()
	n.wantStoredApproval()

	n.do("audit", "the history is legal")
	n.wantNoAlarm()
}

func (n *node) wantRisenEpochs() {
	for _, handle := range []string{"sink", "idle", "keeper", "clerk"} {
		command := "seat show " + handle + " -o json"
		n.await(command, `"HELD"`)

		var shown struct {
			Seat struct {
				Epoch uint64 `json:",string"`
			}
		}
		if err := json.Unmarshal([]byte(n.do(command)), &shown); err != nil {
			n.t.Fatal(err)
		}
		if shown.Seat.Epoch <= storedEpoch {
			n.t.Errorf("%s is held at epoch %d, want one above %d", handle, shown.Seat.Epoch, storedEpoch)
		}
	}
}

// wantStoredMail checks that the seat is still paused, and then works once on its waiting mail and on no other.
func (n *node) wantStoredMail() {
	n.do("seat show idle -o json", `"paused": true`, "holiday")
	n.do("inbox ls idle -o json", `"w1"`, `"w2"`)
	n.do("inbox peek idle -o json", "waiting")

	n.do("seat resume idle --reason back")
	n.do("send idle --id last --wait")
	if got, want := n.lines("idle"), []string{"w1", "w2", "last"}; !slices.Equal(got, want) {
		n.t.Errorf("the seat worked on %q, want %q", got, want)
	}
}

func (n *node) wantStoredEstate() {
	n.await("search roof", "Mend the roof")
	n.do("task claim --as ada --label house -o json", "Mend the roof", `"doing"`)
	n.do("page get hours.md", "opens at ten")

	if got := n.do("file get logo.bin"); got != strings.Repeat("\xff\x00logo", 1<<16) {
		n.t.Errorf("the file has changed, and has %d bytes", len(got))
	}
}

// wantStoredApproval checks that the call still waits, and is made once it is approved.
func (n *node) wantStoredApproval() {
	job := jobID.FindString(n.do("job ls --seat clerk -o json", `"WAITING"`, `"for": "poster"`, `"to": "ada"`))
	n.do("job approve " + job)
	n.await("job show "+job+" -o json", `"COMPLETED"`)

	if got, want := n.lines("resumed"), []string{"clerk poster made"}; !slices.Equal(got, want) {
		n.t.Errorf("resumed: %q, want %q", got, want)
	}
}
