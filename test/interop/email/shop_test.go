package email_test

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/seat-tenure/tenure/internal/channel"
)

const (
	shoppers = 50
	// marker begins the names of the customers who are erased: the one who sends a photo and gets a refund, and a visitor
	// of the chat. So it is in an address, texts, a file's name, the arguments and results of calls, and replies.
	marker = "zqxmarker"
)

// day is one run of the shop.
type day struct {
	*shopFleet
	all []*shopper

	// These write at once, and their turns run when the node is killed.
	rush     []*shopper
	refunded *shopper
	abroad   *shopper   // asks what only a document says
	twice    []*shopper // one in the chat, and one by e-mail

	// These write before or after the rush.
	first   *shopper // gets the day's first refund
	upset   *shopper // wants a person
	tooLate *shopper // asks for a refund that would pass the day's total
}

// TestShop plays a day of examples/shop on three nodes. What begins before the kill must end after it: the turns of 50
// customers, the total of refunds, an escalation and a rehearsal.
func TestShop(t *testing.T) {
	d := newDay(t)
	d.syncDocuments()
	d.refundFirst()
	d.escalate()
	d.allWrite()
	killed := d.awaitHolder("support")
	rehearsal := d.beginRehearsal(d.nodes[(killed+1)%len(d.nodes)].api)
	d.killDuringAnswers(killed)
	d.ownerApproves()
	d.refundTooMuch()
	d.ownerAnswers()
	d.checkRehearsal(rehearsal)
	d.allAreAnswered()
	conversations := d.erase(d.consoleShowsAll(killed))
	d.start(killed) // its views are from before the erasure
	for _, n := range d.nodes {
		d.shows(n.name, n.api, conversations)
		d.showsNoMarker(n.name, n.api)
	}
	d.nothingMoreCame()
	if report := d.tenure(d.anyAPI(), "audit"); !strings.Contains(report, "the history is legal") {
		t.Error(report)
	}
	d.shows("the replay", d.replay(), conversations)
}

func newDay(t *testing.T) *day {
	s, d, early := newSite(t), &day{}, map[string]bool{}
	for n := range shoppers {
		c := newShopper(n)
		if n < 2 {
			c.name = marker + c.name
		}
		c.want = []string{shipped(c.name, parcelOf(c.order))}
		d.rush, early[c.order] = append(d.rush, c), n < shoppers/3
	}
	d.refunded, d.abroad, d.twice = d.rush[1], d.rush[shoppers-3], d.rush[shoppers-2:]
	d.first, d.upset, d.tooLate = newShopper(shoppers), newShopper(shoppers+1), newShopper(shoppers+2)
	d.all = append(slices.Clone(d.rush), d.first, d.upset, d.tooLate)
	for _, c := range []*shopper{d.first, d.refunded} {
		c.want = []string{channel.Notice(channel.KindNotice), refunded(c.name, c.order, "made")}
	}
	d.abroad.want = []string{postage("12 EUR")} // as examples/shop/help/shipping.md says
	d.upset.want = []string{ownerWillAnswer, ownersAnswer}
	d.tooLate.want = []string{notToday(d.tooLate.name)}

	d.shopFleet = newShopFleet(s, newWorld(t, early))
	d.until("support reads its mailbox", func() bool {
		return slices.ContainsFunc(d.nodes[:], func(n shopNode) bool { return strings.Contains(n.Log.Text(), "msg=email_started") })
	})
	for n := 0; n < shoppers; n += 2 {
		d.rush[n].chat = &chat{url: d.url + "/chat/support"}
	}
	d.upset.chat = &chat{url: d.url + "/chat/support"}
	return d
}

// syncDocuments gives support its documents, through its own node so that no copy of them lags.
func (d *day) syncDocuments() {
	help, err := filepath.Abs(examples + "/shop/help")
	d.must(err)
	d.tenure(d.nodes[d.awaitHolder("support")].api, "page", "sync", help, "--to", "help/")
}

// openChat has c write in the chat, and keep its window open until the test ends.
func (d *day) openChat(c *shopper, text string) {
	var window sync.WaitGroup
	d.t.Cleanup(window.Wait)
	window.Go(func() {
		ctx := d.t.Context()
		err := c.chat.visit(ctx, text)
		if ctx.Err() == nil {
			d.t.Errorf("%s: %v", c.name, err)
		}
	})
}

// allWrite returns when the model has a request of each customer at once, and two have written again.
func (d *day) allWrite() {
	var letters []string
	for _, c := range d.rush {
		text := c.says(whereIs)
		switch c {
		case d.refunded:
			text = c.says(broken)
		case d.abroad:
			text = c.says(toFrance)
		}
		if c.chat == nil {
			letters = append(letters, c.letter(text))
		} else {
			d.openChat(c, text)
		}
	}
	d.deliver("support", letters...)
	d.until("50 turns run at once", func() bool {
		return !slices.ContainsFunc(d.rush, func(c *shopper) bool { return d.seen.Count("holding "+c.order) == 0 })
	})
	for _, c := range d.twice {
		c.want = append(c.want, wrapped(c.order))
		if c.chat != nil {
			d.must(c.chat.send(d.t.Context(), "second", wrapIt))
		} else {
			d.deliver("support", c.letter(wrapIt))
		}
	}
}

// visit writes once, and then listens until ctx ends.
func (c *chat) visit(ctx context.Context, text string) error {
	err := c.open(ctx)
	if err == nil {
		err = c.send(ctx, "first", text)
	}
	for err == nil {
		err = c.listen(ctx, "")
	}
	return err
}

// killDuringAnswers kills the holder of support while a third of the answers are on their way, and the rest are held.
func (d *day) killDuringAnswers(holder int) {
	if why := d.tenure(d.nodes[holder].api, "seat", "explain", "support"); !strings.Contains(why, "its tenure is quick") {
		d.t.Fatalf("support is not quick:\n%s", why)
	}
	d.openEarly()
	d.await("a first answer", func() bool {
		return slices.ContainsFunc(d.rush, func(c *shopper) bool { return c.chat != nil && len(c.chat.received()) > 0 })
	})
	d.kill(holder)
	d.openLate()
	d.until("another node holds support", func() bool { return d.holder("support") >= 0 })
}

// noticeAbout waits for the owner's e-mail about c's order, and returns its text.
func (d *day) noticeAbout(c *shopper) (text string) {
	d.until("the owner has an e-mail about "+c.order, func() bool {
		notices := d.inboxes()["ada@shop.example"]
		i := slices.IndexFunc(notices, func(notice string) bool { return strings.Contains(notice, "order "+c.order) })
		if i >= 0 {
			text = notices[i]
		}
		return i >= 0
	})
	return text
}

// wrong describes each customer who has not read exactly what she should. Two answers may come as one message.
func (d *day) wrong() (problems []string) {
	inboxes := d.inboxes()
	for _, c := range d.all {
		got := inboxes[c.address()]
		if c.chat != nil {
			got = append(got, c.chat.received()...)
		}
		want := strings.Join(c.want, " ")
		if read := strings.Join(got, " "); !strings.HasPrefix(want, read) {
			d.t.Fatalf("%s has read %q, want %q", c.name, got, c.want)
		} else if read != want {
			problems = append(problems, fmt.Sprintf("%s has read only %q", c.name, got))
		}
	}
	return problems
}

func (d *day) allAreAnswered() {
	d.settles("each customer has her answers", func() string { return strings.Join(d.wrong(), "\n") })
	d.until("no mail waits, and no job", func() bool {
		for _, list := range []string{"inbox ls support", "inbox parked support", "job ls"} {
			if out, err := d.try(d.anyAPI(), strings.Fields(list+" -o jsonl")...); err != nil || out != "" {
				return false
			}
		}
		return true
	})
}

// nothingMoreCame checks the outside once more, with chats that are opened anew.
func (d *day) nothingMoreCame() {
	for _, c := range d.all {
		if c.chat == nil {
			continue
		}
		again := &chat{url: c.chat.url, token: c.chat.token}
		d.must(again.listen(d.t.Context(), "ready"))
		if strings.HasPrefix(c.name, marker) {
			if len(again.shown) > 0 {
				d.t.Errorf("%s is erased, and comes back to %q", c.name, again.shown)
			}
		} else if got, want := again.received(), c.chat.received(); !slices.Equal(got, want) {
			d.t.Errorf("%s comes back to %q, and had read %q", c.name, got, want)
		}
	}
	if problems := d.wrong(); len(problems) > 0 {
		d.t.Error(problems)
	}
	if got, want := d.ordersWith("refund"), []string{d.first.order, d.refunded.order}; !slices.Equal(got, want) {
		d.t.Errorf("VIOLATION: the shop has refunded %q, want %q", got, want)
	}
	if got, want := slices.Compact(d.ordersWith("photo")), []string{d.refunded.order}; !slices.Equal(got, want) {
		d.t.Errorf("the model has seen the photo with %q, want %q", got, want)
	}
	if refusals := d.model.Refusals(); len(refusals) > 0 {
		d.t.Errorf("the provider refused requests: %q", refusals)
	}
}
