package node_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/channel"
)

// bobComments starts the issue's next job for another writer than the one who has labelled it.
func (d *keepingDesk) bobComments() {
	d.t.Helper()
	d.hub.Do(func() { d.hub.Rights["bob"] = "write" })
	d.hub.Comment(d.issue, "bob", "Try again.")
	d.awaitJob(firstIssue)
	d.expectRunning("b:" + firstIssue)
}

// expectApologies counts those on the first issue.
func (d *keepingDesk) expectApologies(want int) {
	d.t.Helper()
	d.hub.Do(func() {
		if thread := fmt.Sprint(d.issue.Comments); strings.Count(thread, channel.Notice(channel.KindApology)) != want {
			d.t.Errorf("want %d apologies in %s", want, thread)
		}
	})
}

func TestAnErasureEndsAJobThatHasRestoredHerWork(t *testing.T) {
	for name, c := range map[string]struct {
		next      func(*keepingDesk)
		apologies int
	}{
		"her own":  {func(d *keepingDesk) { d.comment() }, 0},
		"the next": {(*keepingDesk).bobComments, 1},
		"its retry": {func(d *keepingDesk) {
			d.bobComments()
			for number := range 15 { // so that the event log drops the job's early versions
				d.save(number+1, earlyWork)
			}
			d.retryAfter(d.dropSandbox)
			for number := range 15 {
				d.save(number+1, earlyWork)
			}
		}, 1},
		"the one after": {func(d *keepingDesk) {
			d.bobComments()
			d.fail()
			d.bobComments()
		}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
				d.save(1, earlyWork)
				d.fail()
				c.next(d)
				d.expectRetry(d.current(), "main", earlyWork, "")

				d.erase(bySender)
				d.Until(d.shop().erased)
				d.expectRunning()
				d.fix()
				d.expectForge("", 0)
				d.expectStored(earlyWork, false)
				d.expectApologies(c.apologies)

				d.bobComments()
				d.expectRetry(d.current(), "main", "", "")
			})
		})
	}
}

func TestAnErasureSparesAJobThatBeganAfresh(t *testing.T) {
	atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
		d.save(1, earlyWork)
		d.fail()
		d.base.Store("rewritten")
		d.bobComments()
		d.save(1, laterWork)
		d.expectRetry(d.retryAfter(d.dropSandbox), "rewritten", laterWork, "")

		d.erase(bySender)
		d.Until(d.shop().erased)
		d.fix()
		d.expectForge("rewritten+fix", 1)
		d.expectApologies(0)
	})
}
