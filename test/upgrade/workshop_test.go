package upgrade_test

import (
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/service/servicetest"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// workshopCompany uses what level 5 stores: an archive, a service, placed sandboxes and a repository.
const workshopCompany = `archive: {keep: {shop__order: [for]}}
servers: {shop: $shop}
roles:
  - {handle: ops, runner: {service: {url: "SERVICE"}}, servers: [shop], approve: [shop__order]}
  - handle: packer
    runner: {sandbox: {}}
    concurrency: 5
    sandbox: {<<: $sandbox, placement: any, lost_after: 3m, retries: 1}
  - handle: dev
    runner: {sandbox: {}}
    confine: bwrap
    network: none
    sandbox: {command: [sh, -c, "COMMAND"], placement: any, lost_after: 3m}
    repository: {url: "FORGE", api: github, token: forge, label: agent, poll: 1s}
`

// workshopReleases can run workshopCompany.
var workshopReleases = []build{sixth, seventh}

// workshopFlags give a node two slots, so that a third sandbox is queued.
var workshopFlags = []string{
	"--secrets-dir", "secrets", "--seat-sandboxes", "2",
	"--archive-store", "evidence", "--archive-key-file", "archive.key", "--archive-tick", "1s",
}

// inArchive makes a command read the archive in place of a node.
const inArchive = " --archive evidence --key archive.key.pub"

var archiveHead = regexp.MustCompile(`(?m)^chapter .* head (\S+)$`)

// workshop is a node that runs workshopCompany. Each case is stored by one build, and finished by the next.
type workshop struct {
	*node
	forge *forge
	cases []string
	heads string // the flags that name the archive's heads at the last audit
}

// newWorkshop prepares a node that has not been started yet.
func newWorkshop(t *testing.T, release build) *workshop {
	if err := subprocess.CanIsolateNetwork(); err != nil {
		t.Skip(err) // a role with a repository must be confined
	}

	service := httptest.NewServer(&servicetest.Server{Agent: orderAsAService})
	t.Cleanup(service.Close)
	f := newForge(t)
	addresses := strings.NewReplacer("SERVICE", "ws"+strings.TrimPrefix(service.URL, "http"), "FORGE", f.url, "COMMAND", gatedCommand)
	s := newSite(t, addresses.Replace(workshopCompany))

	must(t, s.dir, "mkdir", "-m", "700", "secrets", "evidence")
	s.write("secrets/forge", forgetest.Token)
	must(t, s.dir, release.program(), "archive", "keygen", "--file", "archive.key")

	return &workshop{node: s.node("n", workshopFlags...), forge: f}
}

// orderAsAService asks for an order, which needs an approval.
func orderAsAService(turn *servicetest.Turn) {
	if jobID.MatchString(turn.Events[0].ID) {
		turn.Done("resumed")
		return
	}

	turn.Call("shop__order", fmt.Sprintf(`{"for":%q}`, turn.Events[0].ID))
	turn.Done("asked")
}

// store leaves, under a name, four open jobs: a service's call that waits for its approval, an issue whose command
// runs, a placed sandbox that runs, and one that is queued. It also leaves an approved call in the archive.
func (w *workshop) store(name string) {
	w.cases = append(w.cases, name)
	w.order(name + "-early")
	w.openJob("ops", name)
	w.forge.label(name)

	w.write("hold", "")
	w.pack(name)
	eventually(w.t, "the sandbox runs", func() bool { return slices.Contains(w.lines("launches"), name) })
	w.await("job show "+w.pack(name+"-queued"), "waits for room")

	w.auditArchive()
}

// order approves the service's call for a mail, and waits until the archive has the call's outcome.
func (w *workshop) order(mail string) {
	job := w.openJob("ops", mail)
	w.do("job approve " + job)
	w.await("job show "+job+" -o json", `"COMPLETED"`)

	made := regexp.MustCompile(`MADE .*\{"for":"` + mail + `"\}`)
	eventually(w.t, "the archive has the order "+mail, func() bool {
		calls, err := w.try(w.t.Context(), w.build, "call ls ops"+inArchive)
		return err == nil && made.MatchString(calls)
	})
}

// pack returns the job of a task for a placed sandbox. It sends the task, which changes nothing the second time.
func (w *workshop) pack(task string) string {
	return w.openJob("packer", task, fmt.Sprintf(`--conversation %s --data '{"text":%[1]q}'`, task))
}

// auditArchive checks that the archive is legal, and still has all that the last audit saw.
func (w *workshop) auditArchive() {
	report := w.do("audit"+inArchive+w.heads, "the history is legal")

	w.heads = ""
	for _, head := range archiveHead.FindAllStringSubmatch(report, -1) {
		w.heads += " --head " + head[1]
	}
	if w.heads == "" {
		w.t.Errorf("the audit names no head:\n%s", report)
	}
}

// finish checks that the jobs that store left are open, and brings them to an end.
func (w *workshop) finish(name string) {
	if slices.Contains(w.ordered(), name) {
		w.t.Errorf("the order %s was made before its approval", name)
	}
	w.order(name)
	w.await("job ls --seat dev -o json", `"RUNNING"`)

	w.forge.gateOpen.Store(true)
	if err := os.Remove(filepath.Join(w.dir, "hold")); err != nil {
		w.t.Fatal(err)
	}
	for _, task := range []string{name, name + "-queued"} {
		w.await("job show "+w.pack(task), "built "+task)
	}
	w.forge.wantProposed(name)

	eventually(w.t, "no job is open", func() bool { return w.do("job ls -o jsonl") == "" })
	w.await("call ls dev"+inArchive, fmt.Sprint("tenure/dev/", w.forge.issues[name].Number))
	w.auditArchive()
}

// wantWorkedOnce checks what the shop and the forge have seen of all cases.
func (w *workshop) wantWorkedOnce() {
	var orders []string
	for _, name := range w.cases {
		orders = append(orders, name+"-early", name)
	}

	wantOnce(w.t, "orders", w.ordered(), orders)
	wantOnce(w.t, "replies on pull requests", w.forge.replies(), w.cases)
	w.do("audit")
}

// The release and this build take turns on one data directory and one archive, as far as there is a way back.
func TestWorkshopOfReleases(t *testing.T) { eachUpgrade(t, workshopReleases, takeTurnsInWorkshop) }

func takeTurnsInWorkshop(t *testing.T, release build) {
	w := newWorkshop(t, release)
	w.start(release).ready()
	w.store("alpha")

	w.stop(syscall.SIGKILL).start(current).ready()
	w.finish("alpha")
	w.store("bravo")

	w.stop(syscall.SIGTERM).start(release.wayBack()).ready()
	w.finish("bravo")
	w.store("charlie")
	w.compare(release.wayBack(), []string{"audit" + inArchive, "call ls ops" + inArchive, "seat who ops" + inArchive, "job ls"})

	w.stop(syscall.SIGTERM).start(current).ready()
	w.do("fleet upgrade")
	w.finish("charlie")

	w.wantWorkedOnce()
	wantOnce(t, "launches", w.lines("launches"), []string{"alpha", "alpha-queued", "bravo", "bravo-queued", "charlie", "charlie-queued"})
}

func TestWorkshopInBackupsOfReleases(t *testing.T) { eachUpgrade(t, workshopReleases, restoreWorkshop) }

func restoreWorkshop(t *testing.T, release build) {
	w := newWorkshop(t, release)
	w.start(release).ready()
	w.store("saved")

	w.backUpAndRestore(strings.Fields(inArchive)...)
	w.finish("saved")
	w.wantWorkedOnce()

	// A backup has no sandbox's folder, so the launch that was running has used a retry.
	launches := slices.Sorted(slices.Values(w.lines("launches")))
	if want := []string{"saved", "saved", "saved-queued"}; !slices.Equal(launches, want) {
		t.Errorf("launched %q, want %q", launches, want)
	}
	if chapters := strings.Count(w.heads, "--head"); chapters != 2 {
		t.Errorf("the archive has %d chapters, want the release's and the restored fleet's", chapters)
	}
}

func TestScheduledBackupsOfReleases(t *testing.T) {
	eachUpgrade(t, workshopReleases, restoreScheduledBackup)
}

func restoreScheduledBackup(t *testing.T, release build) {
	// This pair of keys is no secret: each byte of the private one is 0x42.
	const (
		identity  = "AGE-SECRET-KEY-1GFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPYYSJZGFPQ4EGAEX"
		recipient = "age1zvkyg2lqzraa2lnjvqej32nkuu0ues2s82hzrye869xeexvn73equnujwj"
	)
	s := newSite(t, firstCompany)
	s.write("backup.key", identity)
	must(t, s.dir, "mkdir", "backups")

	n := s.node("n", "--backup-store", "backups", "--backup-recipients", recipient).start(release).ready()
	var files []string
	eventually(t, "the release has written a backup", func() bool {
		files, _ = filepath.Glob(filepath.Join(s.dir, "backups", "*.age")) // the pattern is valid
		return len(files) > 0
	})
	n.stop(syscall.SIGTERM)

	restored := s.node("restored")
	must(t, s.dir, current.program(), "backup", "restore", "--data-dir", "restored.data", "--file", files[0], "--identity", "backup.key", "--reason", "test")
	restored.start(current).ready().do("audit", "restore")
}
