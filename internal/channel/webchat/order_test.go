package webchat_test

import (
	"sync"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/internal/channel"
)

func TestANoticeFollowsTheMessageThatItIsAbout(t *testing.T) {
	withRig(t, "", func(r *rig) {
		b := r.boot().visit("192.0.2.1")
		b.say("m", "first")
		mail := r.stored()[0]

		var posting sync.WaitGroup
		mail.ID += "2"
		posting.Go(func() { b.node.post(mail, channel.KindDelayed, "wait") })
		synctest.Wait()
		b.say("m2", "second")
		posting.Wait()

		mail.ID += "-never-listed"
		b.node.post(mail, channel.KindApology, "sorry")

		tab := b.openAt("POST /events")
		defer tab.Close()
		r.same(tab.news(), "visitor: first", "visitor: second", "notice: wait", "notice: sorry", "ready")
	})
}
