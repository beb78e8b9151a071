package email_test

import (
	"encoding/json"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
)

// refundFirst has the node that will be killed make a refund, which the owner approves on the command line.
func (d *day) refundFirst() {
	d.deliver("support", d.first.letter(d.first.says(lost)))
	d.awaitsApproval(d.first)
	var job struct{ ID string }
	d.until("the approval is listed", func() bool {
		out, _ := d.try(d.anyAPI(), "job", "ls", "-o", "jsonl")
		return json.Unmarshal([]byte(out), &job) == nil
	})
	d.tenure(d.anyAPI(), "job", "approve", job.ID, "--token-file", "ada.token")
	d.until("the first refund is answered", func() bool { return slices.Equal(d.inboxes()[d.first.address()], d.first.want) })
}

// awaitsApproval returns when c has been told to wait. Her refund must not have been made by then.
func (d *day) awaitsApproval(c *shopper) {
	d.until(c.name+" is told to wait", func() bool { return len(d.inboxes()[c.address()]) > 0 })
	if d.seen.Count("^refund "+c.order) > 0 {
		d.t.Fatalf("the refund of %s was made before its approval", c.order)
	}
}

// ownerApproves approves the second refund on a phone, from the link in her e-mail.
func (d *day) ownerApproves() {
	c := d.refunded
	link := regexp.MustCompile(regexp.QuoteMeta(d.url) + `/decide/\S+`).FindString(d.noticeAbout(c))
	d.awaitsApproval(c)
	title := fmt.Sprintf("Refund %d euros for order %s", paid, c.order)
	browser := exec.CommandContext(d.t.Context(), "node", "../../../internal/node/console/ui/test/shop-owner.mjs", link, title, broken, "shows a tear")
	if out, err := browser.CombinedOutput(); err != nil {
		d.t.Fatalf("the owner's phone: %v\n%s", err, out)
	}
}

// refundTooMuch asks for a third refund. The total denies it only if it still has the one from before the kill.
func (d *day) refundTooMuch() {
	d.until("the second refund is made", func() bool { return d.seen.Count("^refund "+d.refunded.order) > 0 })
	d.deliver("support", d.tooLate.letter(d.tooLate.says(lost)))
}
