package interop_test

import (
	"context"
	"fmt"
	"os/exec"
	"regexp"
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
	all      []*shopper
	refunded *shopper
	twice    []*shopper // one in the chat, and one by e-mail
}

// TestShop plays a day of examples/shop on three nodes.
func TestShop(t *testing.T) {
	d := newDay(t)
	d.allWrite()
	killed := d.killDuringAnswers()
	d.ownerApproves()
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
		c := &shopper{name: fmt.Sprintf("customer%02d", n), order: fmt.Sprintf("A-%02d", n)}
		if n < 2 {
			c.name = marker + c.name
		}
		c.want = []string{shipped(c.name, parcelOf(c.order))}
		d.all, early[c.order] = append(d.all, c), n < shoppers/3
	}
	d.refunded, d.twice = d.all[1], d.all[shoppers-2:]
	d.refunded.want = []string{channel.Notice(channel.KindNotice), refunded(d.refunded.name, d.refunded.order, "made")}

	d.shopFleet = newShopFleet(s, newWorld(t, early))
	d.until("support reads its mailbox", func() bool {
		return slices.ContainsFunc(d.nodes[:], func(n shopNode) bool { return strings.Contains(n.Log.Text(), "msg=email_started") })
	})
	for n := 0; n < shoppers; n += 2 {
		d.all[n].chat = &chat{url: d.url + "/chat/support"}
	}
	return d
}

// allWrite returns when the model has a request of each customer at once, and two have written again.
func (d *day) allWrite() {
	var letters []string
	var windows sync.WaitGroup
	d.t.Cleanup(windows.Wait)
	for _, c := range d.all {
		text := fmt.Sprintf("%s %s? I am %s.", whereIs, c.order, c.address())
		if c == d.refunded {
			text = fmt.Sprintf("%s, order %s. I am %s.", broken, c.order, c.address())
		}
		if c.chat == nil {
			letters = append(letters, c.letter(text))
			continue
		}
		windows.Go(func() {
			ctx := d.t.Context()
			if err := c.chat.visit(ctx, text); ctx.Err() == nil {
				d.t.Errorf("%s: %v", c.name, err)
			}
		})
	}
	d.deliver("support", letters...)
	d.until("50 turns run at once", func() bool {
		return !slices.ContainsFunc(d.all, func(c *shopper) bool { return d.seen.Count("holding "+c.order) == 0 })
	})
	for _, c := range d.twice {
		c.want = append(c.want, wrapped(c.order))
		if c.chat != nil {
			d.must(c.chat.send(d.t.Context(), "second", wrapIt+"."))
		} else {
			d.deliver("support", c.letter(wrapIt+"."))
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
func (d *day) killDuringAnswers() (killed int) {
	d.until("support is held", func() bool { killed = d.holder("support"); return killed >= 0 })
	d.openEarly()
	d.await("a first answer", func() bool {
		return slices.ContainsFunc(d.all, func(c *shopper) bool { return c.chat != nil && len(c.chat.received()) > 0 })
	})
	d.kill(killed)
	d.openLate()
	d.until("another node holds support", func() bool { return d.holder("support") >= 0 })
	return killed
}

func (d *day) ownerApproves() {
	var link string
	d.until("the owner has an e-mail", func() bool {
		link = regexp.MustCompile(regexp.QuoteMeta(d.url) + `/decide/\S+`).FindString(strings.Join(d.inboxes()["ada@shop.example"], "\n"))
		return link != ""
	})
	d.until("the customer is told to wait", func() bool { return len(d.inboxes()[d.refunded.address()]) > 0 })
	if d.seen.Count("^refund") > 0 {
		d.t.Fatal("the refund was made before its approval")
	}
	browser := exec.CommandContext(d.t.Context(), "node", "../../../../web/ui/test/shop-owner.mjs", link, d.refunded.order, broken, "shows a tear")
	if out, err := browser.CombinedOutput(); err != nil {
		d.t.Fatalf("the owner's phone: %v\n%s", err, out)
	}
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
	order := d.refunded.order
	if d.seen.Count("^refund") != 1 || d.seen.Count("^refund "+order) != 1 || d.seen.Count("^photo "+order) == 0 ||
		d.seen.Count("^photo") != d.seen.Count("^photo "+order) {
		seen, _ := d.seen.From(0)
		d.t.Errorf("want one refund and a photo, both of %s only:\n%s", order, strings.Join(seen, "\n"))
	}
	if refusals := d.model.Refusals(); len(refusals) > 0 {
		d.t.Errorf("the provider refused requests: %q", refusals)
	}
}
