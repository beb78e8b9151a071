package node_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/gitmirror/mirrortest"
)

func TestPublishingAfterAChangeOfTheBase(t *testing.T) {
	t.Run("which has the start", func(t *testing.T) {
		atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
			d.revise("label: agent", "label: agent, base: develop")
			d.base.Store("main+develop")
			d.fix()
			d.expectForge("main+fix", 1)
		})
	})

	t.Run("which lacks the start", func(t *testing.T) {
		atKeepingDesk(t, func(_ *testing.T, d *keepingDesk) {
			d.revise("label: agent", "label: agent, base: release")
			d.base.Store("release")
			d.fix()
			d.expectForge("", 0)

			d.expectRunning("b:" + firstIssue)
			d.fix()
			d.expectForge("release+fix", 1)
		})
	})
}

func TestPublishingKeepsTheBaseOfItsLaunch(t *testing.T) {
	atKeepingDesk(t, func(t *testing.T, d *keepingDesk) {
		d.fix()
		d.expectForge("main+fix", 1)
		d.comment()

		d.revise("label: agent", "label: agent, base: release")
		d.base.Store("release")
		d.on(mirrortest.Stage, func(p events.JobPush, do func() error) error {
			if p.Base != "main" {
				t.Errorf("the work is checked against %q", p.Base)
			}
			return do()
		})
		d.fix()
		d.expectForge("main+fix+fix", 1)
	})
}
