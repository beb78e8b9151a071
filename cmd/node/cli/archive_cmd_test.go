package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/archive/evidence/evidencetest"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// An auditorsDesk runs commands in an empty folder. The word ARCHIVE in them stands for --archive and --key.
type auditorsDesk struct {
	*evidencetest.Archive
	t    *testing.T
	head string
}

// newAuditorsDesk has two segments. The refunds begin at 08:04 and 08:06, and the second has no outcome.
func newAuditorsDesk(t *testing.T) auditorsDesk {
	t.Helper()
	t.Chdir(t.TempDir())
	a := evidencetest.New(t)
	a.Add(evidencetest.Refund(1))
	a.Flush()
	a.Add(evidencetest.Outcome(1, events.CallMade), evidencetest.Refund(2))
	return auditorsDesk{Archive: a, t: t, head: a.Flush()}
}

// expect matches a pattern against stdout followed by stderr.
func (d auditorsDesk) expect(line string, code int, pattern string) {
	d.t.Helper()
	var out, said strings.Builder
	args := strings.Fields(strings.Replace(line, "ARCHIVE", "--archive "+d.Folder+"/ --key "+d.KeyFile, 1))
	args = append(args, "--addr", "://no-node") // a command that asks a node fails
	got := Run(d.t.Context(), args, strings.NewReader(""), &out, &said)
	if got != code || !regexp.MustCompile("(?s)"+pattern).MatchString(out.String()+said.String()) {
		d.t.Errorf("tenure %s: exit code %d, want %d and %s\n%s%s", line, got, code, pattern, &out, &said)
	}
}

func TestArchiveKeygen(t *testing.T) {
	d := newAuditorsDesk(t)
	d.expect("archive keygen", exitcode.Usage, "--file")
	d.expect("archive keygen --file nowhere/k", exitcode.Failed, "no such file")
	d.expect("archive keygen --file j -o jsonl", exitcode.Fine, `"publicFile":"j.pub"`)
	d.expect("archive keygen --file k", exitcode.Fine, "give k.pub to auditors")

	private := read(t, "k")
	d.expect("archive keygen --file k", exitcode.Failed, "exists.*another name")
	if info, err := os.Stat("k"); err != nil || info.Mode() != 0o600 || read(t, "k") != private {
		t.Errorf("the key was changed, or is not private: %v, %v", info, err)
	}
}

func TestArchiveReadersRefuse(t *testing.T) {
	for _, command := range []string{"audit", "call ls desk", "seat who desk", "event export --file out"} {
		d := newAuditorsDesk(t)
		d.expect(command+" --archive .", exitcode.Usage, "needs --key")
		d.expect(command+" --archive=", exitcode.Usage, "--archive is empty")
		d.expect(command+" --key k", exitcode.Usage, "--key needs --archive")
		d.expect(command+" --s3-region r", exitcode.Usage, "--s3-region needs --archive")
		d.expect(command+" ARCHIVE --archive s3://bucket", exitcode.Failed, "--s3-url")

		d.expect(command+" ARCHIVE --key nowhere", exitcode.Failed, "--key: .*nowhere")
		d.expect(command+" ARCHIVE --archive nowhere", exitcode.Failed, "--archive: .*nowhere")
		d.expect(command+" ARCHIVE --archive .", exitcode.Failed, "no segments")
		d.expect("archive keygen --file other", exitcode.Fine, "")
		d.expect(command+" ARCHIVE --key other.pub", exitcode.Failed, "sign")
		d.expect(command+" ARCHIVE --key other", exitcode.Failed, "private")

		if err := os.Truncate(filepath.Join(d.Folder, archive.Name(evidencetest.First, 2)), 100); err != nil {
			t.Fatal(err)
		}
		d.expect(command+" ARCHIVE", exitcode.Failed, `\[archive\]|is damaged`)
		if _, err := os.Stat("out"); err == nil {
			t.Error("a failed export left a file")
		}
	}
}

func TestArchiveAudit(t *testing.T) {
	d := newAuditorsDesk(t)
	d.expect("audit ARCHIVE", exitcode.Fine, "is legal.*signature proves only.*--head.*head "+d.head)
	d.expect("audit ARCHIVE -o jsonl --head "+strings.ToUpper(d.head), exitcode.Fine,
		`"chapters":\[{"name":"`+evidencetest.First+`","from":"2026-03-01T08:01:00Z","through":"2026-03-01T08:06:30Z","head":"`+d.head)
	d.expect("audit ARCHIVE --archive . -o json", exitcode.Failed, `"rule": "archive".*"chapters": \[\]`)
	d.expect("audit ARCHIVE --head=", exitcode.Usage, "not a head")
	d.expect("audit ARCHIVE --file x", exitcode.Usage, "archive file")
	d.expect("audit --head "+d.head, exitcode.Usage, "--head needs --archive")

	unapproved := evidencetest.Refund(3)
	unapproved.Approval = events.Approval{}
	d.Add(unapproved, evidencetest.Outcome(3, events.CallMade))
	newest := d.Flush()
	d.expect("audit ARCHIVE", exitcode.Failed, `\[approval\]`)

	d.Remove(evidencetest.First, 3)
	d.expect("audit ARCHIVE", exitcode.Fine, "is legal")
	d.expect("audit ARCHIVE --head "+newest+" --head "+d.head, exitcode.Failed, `\[archive\].*`+newest)
}

func TestArchiveCallList(t *testing.T) {
	d := newAuditorsDesk(t)
	d.expect("call ls desk ARCHIVE", exitcode.Fine, `08:06:00Z +shop__refund +UNKNOWN +1 +ada .*08:04:00Z +shop__refund +MADE.*may have been made`)
	d.expect("call ls desk ARCHIVE --until 2026-03-01T08:05:00Z -o jsonl", exitcode.Fine,
		`^[^\n]*"outcome":"MADE","arguments":{"eur":9,"order":1}.*"epoch":"1","owner":"node-a:0000000a","revision":1,"workKey":".+",`+
			`"approval":{"job":"job-.+","by":"ada","at":"2026-03-01T08:03:00Z","revision":1,"access":"decide","changed":false}`)
	d.expect("call ls desk ARCHIVE --since 2026-03-01T08:06:00Z -o jsonl", exitcode.Fine, `^[^\n]*"order":2[^\n]*\ntenure:`)
	d.expect("call ls desk ARCHIVE --outcome failed -o json", exitcode.Fine, `"calls": \[\].*"gaps".*does not cover the time from 2026-03-01T08:06:30Z on`)
	d.expect("call ls desk ARCHIVE --limit 1", exitcode.Fine, "there is more")

	d.expect("call ls desk ARCHIVE --limit 0", exitcode.Usage, "--limit")
	d.expect("call ls desk ARCHIVE --since 1h --until 2h", exitcode.Usage, "--until")
	d.expect("call ls * ARCHIVE", exitcode.Usage, "handle")
	d.expect("call ls dsek ARCHIVE", exitcode.Failed, "check the handle")
}

func TestArchiveSeatWho(t *testing.T) {
	const who = "seat who desk ARCHIVE --at 2026-03-01T"
	d := newAuditorsDesk(t)
	d.expect(who+"08:04:00Z", exitcode.Fine, `node +node-a\n.*not in this chapter\nread chapter`)
	d.expect(who+"08:06:29Z", exitcode.Fine, `node +node-a\n.*certainty +UNKNOWN`)
	d.expect(who+"08:06:31Z", exitcode.Failed, "no chapter")
	d.expect(who+"08:00:00Z", exitcode.Failed, "no chapter")
	d.expect("seat who desk ARCHIVE --at 2 -o jsonl", exitcode.Fine, `"tenure":null,"certainty":"FREE"`)
	d.expect("seat who desk ARCHIVE --at 7", exitcode.Failed, "no chapter")
	d.expect("seat who dsek ARCHIVE", exitcode.Failed, "check the handle")

	// The holder renews its lease at 08:07 for the last time, and another node takes the seat a minute later.
	const taker = "node-b:0000000b"
	d.Renew()
	d.AddFrom(taker, 2, events.LeaseClaimed{
		Lease: events.SeatLease("desk"), Epoch: 2, Owner: taker, TTL: 15000, Protocol: 1, Over: &events.Over{Epoch: 1, Owner: evidencetest.Owner, LastSeq: 7, Unseen: 60000},
	})
	d.Flush()
	d.expect(who+"08:07:10Z", exitcode.Fine, `node +node-a\n.*held until.*certainty +UNKNOWN`)
	d.expect(who+"08:07:20Z", exitcode.Fine, `node +node-a\n.*lapsed by.*certainty +LAPSED`)

	d.Begin(evidencetest.Second)
	d.Flush()
	d.expect(who+"08:03:00Z", exitcode.Usage, "--chapter.*"+evidencetest.First+".*"+evidencetest.Second)
	d.expect(who+"08:03:00Z --chapter "+evidencetest.Second, exitcode.Fine, "node-a.*"+evidencetest.Second)
	d.expect(who+"08:07:00Z --chapter "+evidencetest.Second, exitcode.Failed, "no chapter")
	d.expect(who+"08:08:00Z", exitcode.Fine, "node-b")
}

func TestArchiveExport(t *testing.T) {
	d := newAuditorsDesk(t)
	d.Begin(evidencetest.Second)
	d.Flush()
	d.expect("event export ARCHIVE", exitcode.Fine, `^{"format_version".*6 of FLEET to stdout`) // the first chapter went on for longer
	d.expect("event export ARCHIVE --chapter third", exitcode.Failed, "no chapter.*"+evidencetest.First)
	d.expect("event export --chapter third", exitcode.Usage, "--chapter needs --archive")
	d.expect("event export ARCHIVE --chapter=", exitcode.Usage, "--chapter is empty")

	d.expect("event export ARCHIVE --file out --chapter "+evidencetest.Second+"/", exitcode.Fine, "3 of FLEET to out")
	d.expect("audit --file out", exitcode.Fine, "is legal")
	d.expect("seat who desk --file out", exitcode.Fine, "node-a")
}
