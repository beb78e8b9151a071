package archive_test

import (
	"os"
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/archive"
	"github.com/seat-tenure/tenure/internal/history/archive/evidence"
	"github.com/seat-tenure/tenure/internal/lib/objectstore"
)

// Whole nodes wrote this archive, in format 1. Every later build must open it, so never record it again.
const (
	recorded     = "../../../testdata/archive"
	recordedHead = "857a96cb28d0c936f522d68ed3d81f20c34018d0b78a3b59f81229410ee1c013"
)

func TestTheRecordedArchiveOpens(t *testing.T) {
	reader := must(archive.Open(t.Context(), must(objectstore.New(recorded, objectstore.S3{})), must(archive.LoadTrusted(recorded+"/archive.key.pub"))))
	files := map[string][]byte{}
	var heads, calls []string

	chapters, damages, err := reader.Verify(t.Context(), []string{recordedHead}, func(s *archive.Segment) error {
		name := archive.Name(s.Chapter, s.Number)
		files[name] = must(os.ReadFile(recorded + "/" + name))
		heads = append(heads, s.Head)
		for _, m := range s.Messages {
			if call, is := must(events.Decode(subjects, m)).Event.(events.CallAttested); is {
				calls = append(calls, call.Approval.By+" "+string(call.Arguments))
			}
		}

		return nil
	})
	if err != nil || len(damages) > 0 || len(chapters) != 2 {
		t.Fatalf("got %d chapters, the damage %v and %v; want 2 intact ones", len(chapters), damages, err)
	}

	if want := []string{`token-0a3ac8c1 {"eur":900}`, `token-0a3ac8c1 {"eur":900}`}; !slices.Equal(calls, want) {
		t.Errorf("got the calls %q, want %q", calls, want)
	}
	if report := must(evidence.Audit(t.Context(), reader, nil)); !report.OK() {
		t.Errorf("the audit says %v", report.Violations)
	}
	if got, err := checkByThePage(files, string(must(os.ReadFile(recorded+"/archive.key.pub")))); !slices.Equal(got, heads) {
		t.Errorf("by the rules of the reference, the heads are %q (%v), want %q", got, err, heads)
	}
}
