package archive_test

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"time"

	"golang.org/x/mod/sumdb/note"

	"github.com/seat-tenure/tenure/internal/history/audit"
	"github.com/seat-tenure/tenure/test/interop/trialsite"
)

// report is the JSON of `tenure audit --archive`.
type report struct {
	audit.Report
	Chapters []struct {
		Name, Head string
		Through    time.Time
	}
}

func (r report) head() string { return r.Chapters[len(r.Chapters)-1].Head }

// onStore adds to a command what an auditor has: the store and the public key.
func (f *fleet) onStore(location string, args ...string) []string {
	return slices.Concat(args, []string{"--archive", location, "--key", "archive.key.pub"}, f.stores.flags())
}

func (f *fleet) onArchive(args ...string) []string { return f.onStore(f.stores.archive, args...) }

// legal audits the archive, and requires that it passes.
func (f *fleet) legal(flags ...string) (r report) {
	f.T.Helper()
	if err := f.read(&r, append(f.onArchive("audit"), flags...)...); err != nil {
		f.T.Fatalf("%v\n%v", err, r.Violations)
	}
	return r
}

// awaitArchived waits until the archive covers a time. An event must follow that time: an idle fleet writes hourly.
func (f *fleet) awaitArchived(through time.Time) {
	f.Until("the archive has caught up", func() error {
		if r := f.legal(); r.Chapters[len(r.Chapters)-1].Through.Before(through) {
			return fmt.Errorf("it has %+v", r.Chapters)
		}
		return nil
	})
}

// closeBooks waits until the archive has everything so far. It pauses a seat, so that there is a last event.
func (f *fleet) closeBooks(n *trialsite.Node) {
	now := time.Now()
	f.tenure("--addr", n.Addr, "seat", "pause", desks[0].seat, "--reason", "the trial ends", "--yes")
	f.awaitArchived(now)
}

// call is an entry of `tenure call ls --archive`.
type call struct {
	Tool, Outcome, Owner string
	Began                time.Time
	Arguments            refund
	Approval             struct {
		Job, By string
		At      time.Time
	}
}

// checkCalls compares the archive with the orders that the shop has refunded.
func (f *fleet) checkCalls(seen []order) {
	archived := map[order]int{}
	outcomes := map[string]int{}
	for _, d := range desks {
		var list struct{ Calls []call }
		f.Check(f.read(&list, f.onArchive("call", "ls", d.seat, "--limit", "1000000")...))
		for _, c := range list.Calls {
			f.checkCall(d, c, seen)
			outcomes[c.Outcome]++
			if c.Outcome == "MADE" || c.Outcome == "UNKNOWN" {
				archived[c.Arguments.Order]++
			}
		}
	}

	for _, o := range seen {
		if archived[o] != 1 {
			f.T.Errorf("the archive has %d calls for a refund of order %d, want 1", archived[o], o)
		}
		archived[o]-- // so that a second refund fails
	}
	f.T.Logf("the shop saw %d calls, and the archive has %v", len(seen), outcomes)
	if len(seen) < *callCount || outcomes["MADE"] < len(seen)/2 {
		f.T.Error("too few calls were made")
	}
}

func (f *fleet) checkCall(d desk, c call, seen []order) {
	o := c.Arguments.Order
	if c.Tool != "shop__refund" || o.desk() != d || c.Arguments != (refund{Order: o, EUR: o.eur()}) {
		f.T.Errorf("%s made no such call: %+v", d.seat, c)
	}
	decidedBefore := c.Approval.At.After(f.Began) && !c.Approval.At.After(c.Began)
	if c.Approval.By != d.approver || c.Approval.Job == "" || !decidedBefore {
		f.T.Errorf("got %+v, want an earlier approval by %s", c, d.approver)
	}
	if c.Outcome == "MADE" && !slices.Contains(seen, o) {
		f.T.Errorf("the shop did not see %+v", c)
	}
	if o != seen[0] {
		return
	}

	var held struct{ Tenure struct{ Owner string } }
	f.Check(f.read(&held, f.onArchive("seat", "who", d.seat, "--at", c.Began.Format(time.RFC3339Nano), "--chapter", f.legal().Chapters[0].Name)...))
	if held.Tenure.Owner != c.Owner {
		f.T.Errorf("%q held the seat at the time of %+v", held.Tenure.Owner, c)
	}
}

// checkNoCustomers searches the unpacked segments for what customers wrote and are called.
func (f *fleet) checkNoCustomers() {
	readable := 0
	for name, packed := range f.download(f.stores.archive) {
		for line := range strings.Lines(strings.ToLower(f.unpack(bytes.NewReader(packed)))) {
			readable += strings.Count(line, `"eur":`)
			// An event in base64 would hide its words from this search.
			for _, marker := range []string{textMarker, addressMarker, nameMarker, "data_base64"} {
				if strings.Contains(line, strings.ToLower(marker)) {
					f.T.Fatalf("%s has %q: %s", name, marker, line)
				}
			}
		}
	}
	if readable < *callCount {
		f.T.Errorf("the search saw the arguments of only %d calls", readable)
	}
}

// checkTampering changes copies of the archive, and audits each.
func (f *fleet) checkTampering(head string) {
	original := f.download(f.stores.archive)
	names := slices.Sorted(maps.Keys(original))
	text := func(name string) string { return f.unpack(bytes.NewReader(original[name])) }
	i := slices.IndexFunc(names, func(name string) bool { return strings.Contains(text(name), `"eur":`) })
	withCall := names[i]
	next := names[i+1]
	last := names[len(names)-1]

	for _, tt := range []struct {
		name   string
		change func(contents)
		flags  []string
		passes bool
	}{
		{name: "repacked", change: func(c contents) { c[withCall] = f.pack(text(withCall)) }, flags: []string{"--head", head}, passes: true},
		{name: "altered", change: func(c contents) { c[withCall] = f.pack(strings.Replace(text(withCall), `"eur":`, `"eur":1`, 1)) }},
		{name: "removed", change: func(c contents) { delete(c, withCall) }},
		{name: "reordered", change: func(c contents) { c[withCall], c[next] = c[next], c[withCall] }},
		{name: "foreign", change: func(c contents) { c[last] = f.pack(f.signedByAnother(text(last))) }},
		{name: "cut", change: func(c contents) { delete(c, last) }, flags: []string{"--head", head}},
	} {
		changed := maps.Clone(original)
		tt.change(changed)
		location := f.stores.empty(tt.name)
		f.upload(location, changed)

		var r report
		err := f.read(&r, append(f.onStore(location, "audit"), tt.flags...)...)
		exit, failed := errors.AsType[*exec.ExitError](err)
		caught := failed && exit.ExitCode() == 1 && slices.ContainsFunc(r.Violations, func(v audit.Finding) bool { return v.Rule == "archive" })
		f.T.Logf("%s: %v", tt.name, r.Violations)
		if tt.passes && err != nil || !tt.passes && !caught {
			f.T.Errorf("%s: the audit ended with %v", tt.name, err)
		}
	}
}

// signedByAnother returns a segment with the same note and events, and the signature of a new key.
func (f *fleet) signedByAnother(segment string) string {
	private, _, err := note.GenerateKey(rand.Reader, "another")
	f.Check(err)
	signer, err := note.NewSigner(private)
	f.Check(err)

	text, rest, _ := strings.Cut(segment, "\n\n")
	_, export, _ := strings.Cut(rest, "\n")
	signed, err := note.Sign(&note.Note{Text: text + "\n"}, signer)
	f.Check(err)
	return string(signed) + export
}
