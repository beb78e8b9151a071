package archive_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"filippo.io/age"
	"github.com/minio/minio-go/v7"

	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/test/interop/trialsite"
)

func TestInAFolder(t *testing.T) {
	s := newSite(t)
	trial(s, folders(s))
}

// TestInABucket also does what object lock still allows: it puts a newer version over one segment, and a delete
// marker over another. Neither changes what an auditor reads.
func TestInABucket(t *testing.T) {
	s := newSite(t)
	stores, owner := buckets(s, startSeaweedFS(s))
	f := trial(s, stores)
	before := f.legal()
	names := slices.Sorted(maps.Keys(f.download(stores.archive)))

	first := lockedPrefix + names[0]
	original, err := owner.StatObject(t.Context(), lockedBucket, first, minio.StatObjectOptions{})
	f.Check(err)
	if owner.RemoveObject(t.Context(), lockedBucket, first, minio.RemoveObjectOptions{VersionID: original.VersionID}) == nil {
		t.Fatal("the bucket has no lock: it deleted a segment's version")
	}
	newer := strings.NewReader("a newer version")
	_, err = owner.PutObject(t.Context(), lockedBucket, first, newer, newer.Size(), minio.PutObjectOptions{SendContentMd5: true})
	f.Check(err)

	last := lockedPrefix + names[len(names)-1]
	f.Check(owner.RemoveObject(t.Context(), lockedBucket, last, minio.RemoveObjectOptions{}))
	if _, err := owner.StatObject(t.Context(), lockedBucket, last, minio.StatObjectOptions{}); err == nil {
		t.Fatal("the delete marker does not hide the segment")
	}
	if after := f.legal(); after.head() != before.head() || after.Events != before.Events {
		t.Errorf("the audit found %+v, and before the changes %+v", after, before)
	}
}

// TestBucketContract gives the contract test of package objectstore a real server.
func TestBucketContract(t *testing.T) {
	s := newSite(t)
	stores, _ := buckets(s, startSeaweedFS(s))
	cmd := exec.CommandContext(t.Context(), "go", "test", "-count=1", "-v", "-run", "^TestRealBucket$", "../../../internal/lib/objectstore")
	cmd.Env = append(os.Environ(), "TENURE_TEST_S3_URL="+stores.s3.URL, "TENURE_TEST_S3_CREDENTIALS_FILE="+stores.s3.CredentialsFile)
	if out, err := cmd.CombinedOutput(); err != nil || !bytes.Contains(out, []byte("--- PASS: TestRealBucket ")) {
		t.Errorf("%v\n%s", err, out)
	}
}

// trial returns when no node runs any more.
func trial(s site, stores stores) *fleet {
	shop := newShop(s.T)
	f := startFleet(s, stores, shop.company(s.T))
	traffic := startTraffic(f, shop)
	traffic.refund(5)
	for _, o := range shop.orders()[:2] {
		f.Until("an early customer is on record", func() error { return f.checkCallShown(o) })
	}

	served := time.Now()
	f.suffer(traffic)
	traffic.stop()

	seen := shop.finish()
	erased := seen[0]
	spared := seen[1]
	f.keepBackupAfter(served)
	f.expectWords(f.nodes[0], served, erased, true)
	f.tenure("--addr", f.nodes[0].Addr, "erase", "--sender", "site:"+erased.address(), "--reason", nameMarker+" has asked", "--yes")
	f.closeBooks(f.nodes[0])
	f.lose()

	report := f.legal()
	if len(report.Chapters) != 1 {
		f.T.Errorf("the faults opened chapters: %+v", report.Chapters)
	}
	f.checkJudged(report, len(seen))
	f.checkCalls(seen)
	f.checkTampering(report.head())
	f.restore(served, erased, spared)
	if after := f.legal("--head", report.head()); len(after.Chapters) != len(report.Chapters)+1 {
		f.T.Errorf("the restore did not open one chapter: %+v", after.Chapters)
	}
	f.checkCalls(seen)
	f.checkNoCustomers()

	return f
}

// suffer has the fleet make its calls through the faults. The shares add up to 95.
func (f *fleet) suffer(tr *traffic) {
	kill := func(victim *trialsite.Node, beforeRestart func()) {
		tr.refund(10)
		f.T.Logf("killing %s", victim.ID)
		tr.down.Store(victim)
		victim.Kill()
		tr.refund(15)
		beforeRestart()
		f.Start(victim)
		f.AwaitReady(f.nodes...)
		tr.down.Store(nil)
	}
	kill(f.Holder(f.nodes), func() {})

	// The archiver wakes up after another node has gone on with its chapter.
	frozen := f.archiver("ok")
	tr.refund(10)
	f.T.Logf("freezing %s", frozen.ID)
	tr.down.Store(frozen)
	f.Check(frozen.Signal(syscall.SIGSTOP))
	since := time.Now()

	tr.refund(15)
	f.awaitArchived(since)
	f.Check(frozen.Signal(syscall.SIGCONT))
	f.AwaitReady(f.nodes...)
	tr.down.Store(nil)

	// The archiver dies during the outage, so the calls of that time can only come from the event log.
	end := f.stores.outage()
	tr.refund(15)
	kill(f.archiver("failed"), end) // a node does not start without its folder
	tr.refund(5)
}

// keepBackupAfter copies the first scheduled backup after a time to fleet.backup.
func (f *fleet) keepBackupAfter(after time.Time) {
	f.Until("a scheduled backup has the first customers", func() error {
		backups := f.download(f.stores.backups)
		for _, name := range slices.Sorted(maps.Keys(backups)) {
			plaintext, err := age.Decrypt(bytes.NewReader(backups[name]), f.identity)
			f.Check(err)
			backup, err := audit.NewReader(strings.NewReader(f.unpack(plaintext)))
			f.Check(err)
			if backup.Header().Backup.TakenAt.After(after) {
				f.Write("fleet.backup", string(backups[name]))
				return nil
			}
		}
		return fmt.Errorf("none of %d has", len(backups))
	})
}

// checkJudged fails if the audit lacked proof for anything but takeovers, whose renewals the archive does not keep.
func (f *fleet) checkJudged(r report, calls int) {
	var takeovers uint64
	for _, note := range r.Notes {
		if strings.Contains(note.Message, "rests on the renewal") {
			takeovers++
		}
	}

	f.T.Logf("the audit has %d calls, and lacks the renewals of %d takeovers", r.Calls, takeovers)
	if r.Calls < uint64(calls) || r.Unjudged != takeovers {
		f.T.Errorf("the shop saw %d calls, and the audit left %d events unjudged: %v", calls, r.Unjudged, r.Notes)
	}
}

// checkCallShown fails until the record of turns has the call of an order.
func (f *fleet) checkCallShown(o order) error {
	shown, err := f.try("--addr", f.nodes[0].Addr, "call", "ls", o.desk().seat, "--until", time.Now().Format(time.RFC3339Nano), "--limit", "500", "-o", "jsonl")
	recorded := func(call string) bool { return strings.Contains(call, `"step":`) && strings.Contains(call, o.text()) }
	if err == nil && !slices.ContainsFunc(strings.Split(shown, "\n"), recorded) {
		return fmt.Errorf("order %d is not listed", o)
	}
	return err
}

// expectWords checks whether a node shows a customer's words in its jobs and its first recorded calls. A search in an
// export would prove nothing, since both are packed there.
func (f *fleet) expectWords(n *trialsite.Node, until time.Time, o order, want bool) {
	f.T.Helper()
	shown := f.tenure("--addr", n.Addr, "call", "ls", o.desk().seat, "--until", until.Format(time.RFC3339Nano), "--limit", "500", "-o", "json")
	shown += f.tenure("--addr", n.Addr, "job", "ls", "--all", "-o", "json")
	if got := strings.Contains(shown, o.text()); got != want {
		f.T.Errorf("%s shows the words of order %d: %t, want %t", n.ID, o, got, want)
	}
}

// restore brings fleet.backup onto one new node, which must erase one of its customers again, and keep the other.
func (f *fleet) restore(served time.Time, erased, spared order) {
	n := f.NewNode("restored", "{replicas: 1}", f.nodeOptions())
	f.tenure(f.onArchive("backup", "restore", "--config", "restored.yaml", "--file", "fleet.backup", "--identity", "backup.key",
		"--reason", "the disks are lost", "--yes")...)
	f.Start(n)
	defer func() { n.Kill() }()
	f.AwaitReady(n)

	f.Until("the customer is erased again", func() error {
		var list struct{ Erasures []struct{ Done bool } }
		err := f.read(&list, "--addr", n.Addr, "erasure", "ls")
		if len(list.Erasures) != 1 || !list.Erasures[0].Done {
			return errors.Join(err, fmt.Errorf("the erasures are %+v", list.Erasures))
		}
		return nil
	})
	f.expectWords(n, served, erased, false)
	f.expectWords(n, served, spared, true)
	f.closeBooks(n)
}
