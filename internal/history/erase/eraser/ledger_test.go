package eraser_test

import (
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// Another sender may use the id of her mail, but not that of a job's resume.
func TestWhichMailIsStoppedByItsID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _, e := erasing(t)
		resume := func(of string) string { return job.FinishedID("job-" + events.RowKey(of)) }
		store(t, f, events.ErasureFound{ID: "era-1", Mail: []string{events.MailToken("dev", "hers"), events.MailToken("dev", resume("hers"))}})
		store(t, f, events.ErasureRequested{ID: "era-2", Kind: events.EraseConversation, Subject: "digest", By: "ada", Reason: "asked"})
		store(t, f, events.ErasureFound{ID: "era-2", Mail: []string{events.MailToken("dev", "of a conversation")}})
		if err := e.Load(t.Context()); err != nil {
			t.Fatal(err)
		}
		for id, want := range map[string]struct{ stopped, erasing bool }{
			"hers": {false, true}, resume("hers"): {true, true}, "of a conversation": {true, true}, "his": {}, resume("his"): {},
		} {
			if stopped, erasing := e.HasMail("dev", id), e.Erasing("dev", id); stopped != want.stopped || erasing != want.erasing {
				t.Errorf("%s is stopped: %t, and being erased: %t", id, stopped, erasing)
			}
		}
	})
}
