package email_test

import (
	"slices"
	"strings"
)

const (
	ownerWillAnswer = "Our owner Ada will answer you here." // as examples/shop words it
	ownersAnswer    = "I will print it again myself."
)

// escalate returns when the agent has given a visitor's conversation to the owner, and both have been told.
func (d *day) escalate() {
	d.openChat(d.upset, d.upset.says(aPerson))
	d.until("the visitor is told that a person will answer", func() bool { return len(d.upset.chat.received()) > 0 })
	if notice := d.noticeAbout(d.upset); !strings.Contains(notice, aPerson) {
		d.t.Errorf("the owner is not told what the visitor wrote:\n%s", notice)
	}
}

// ownerAnswers replies to the visitor, whose window has stayed open, and gives the conversation back to the agent.
func (d *day) ownerAnswers() {
	key := d.conversationOf(d.upset)
	d.asOwner("conversation", "reply", "support", key, "--id", "reprint", "--text", ownersAnswer)
	d.until("the visitor reads the answer under ada's name", func() bool {
		return slices.Contains(d.upset.chat.writtenBy("ada"), ownersAnswer)
	})
	d.asOwner("conversation", "return", "support", key)
}
