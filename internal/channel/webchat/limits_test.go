package webchat_test

import (
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

func TestLimitsHoldAcrossNodes(t *testing.T) {
	withRig(t, "limits: {visitor: 2, address: 3, day: 5}", func(r *rig) {
		sent := 0
		say := func(b browser, want string, headers ...string) {
			t.Helper()
			sent++
			r.expect(b.on(r.boot()).say(fmt.Sprint("m", sent), "hi", headers...), want)
		}
		n := r.boot()
		a := n.visit("2001:db8:0:1::1")
		say(a, "202")
		say(a, "202")
		r.expect(a.say("m9", "hi"), "429", "cannot take more messages today")
		r.expect(a.say("m1", "hi"), "202") // a repeat is free
		say(n.visit("2001:db8:0:2::2"), "202")
		say(n.visit("2001:db8:0:3::3"), "429")
		say(n.visit("2001:db8:0:3::3"), "429", "X-Forwarded-For", "192.0.2.7")
		say(n.visit("10.0.0.1"), "429", "X-Forwarded-For", "192.0.2.7, 2001:db8::9")
		say(n.visit("10.0.0.1"), "202", "X-Forwarded-For", "192.0.2.7")
		say(n.visit("192.0.2.8"), "429") // the day's last message is left to signed-in users
		say(n.user("support", "192.0.2.8", "1"), "202")
		say(n.user("support", "192.0.2.9", "2"), "429")
		say(n.user("sales", "192.0.2.9", "1"), "202")
		if len(r.stored()) != 6 {
			t.Errorf("%d mails, want 6", len(r.stored()))
		}
		r.advance(24 * time.Hour)
		say(a, "202")
	})
}

func TestMessagesAtOnceKeepTheDaysLimit(t *testing.T) {
	withRig(t, "limits: {day: 10}", func(r *rig) {
		nodes := []*node{r.boot(), r.boot(), r.boot()}
		var sending sync.WaitGroup
		for i := range 30 {
			nodes[i%3].conn.Faults.Delay(time.Millisecond)
			sending.Go(func() { nodes[i%3].visit(fmt.Sprint("192.0.2.", i)).say("m", "hi") })
		}
		if sending.Wait(); len(r.stored()) != 10 {
			t.Errorf("%d mails, want 10", len(r.stored()))
		}
	})
}

func TestInputPastALimitIsRefusedWithAWord(t *testing.T) {
	withRig(t, "", func(r *rig) {
		b := r.boot().visit("192.0.2.1")
		began := time.Now()
		r.expect(b.say("m", strings.Repeat("é", 8001)), "413", "8000 characters")
		r.expect(b.say("m", strings.Repeat("x", 1<<20)), "413", "8000 characters")
		r.expect(b.upload("m", strings.Repeat("x", 1<<20)), "413", "8000 characters")
		r.expect(b.say("m", " \n"), "400", "empty")
		r.expect(b.say("a/b", "hi"), "400", "Idempotency-Key")
		r.expect(b.call("POST /messages", []byte("hi"), "Idempotency-Key", "m"), "400", "text")
		r.expect(b.upload("m", "", strings.Fields(strings.Repeat("a.txt a ", 11))...), "413", "10 files")
		r.expect(b.upload("m", "", "film.mov", strings.Repeat("x", attach.MaxBytes+1)), "413", "film.mov", "20 MiB")
		r.company.Roles[0].Web.Limits.Files = 2 << 20
		r.expect(b.upload("m", "", "b.txt", strings.Repeat("x", 3<<20)), "429", "more files today")
		r.company.Roles[0].Web.Limits.Files = 0
		r.expect(b.upload("m", "", "a.txt", "a"), "413", "takes no files")
		if took := time.Since(began); len(r.stored()) > 0 || len(b.transcript()) > 0 || took > 0 {
			t.Errorf("%d mails after %v", len(r.stored()), took)
		}
		r.expect(b.say("m", strings.Repeat("😀", 8000)), "202")
	})
}

func TestAFloodIsThrottled(t *testing.T) {
	withRig(t, "", func(r *rig) {
		n := r.boot()
		b := n.visit("192.0.2.1")
		for range 99 {
			b.call("GET /settings", nil)
		}
		r.expect(b.call("POST /visitor", nil), "429")
		r.expect(n.visit("192.0.2.2").say("m", "hi"), "202")
		r.advance(time.Second)
		r.expect(b.say("m", "hi"), "202")
	})
}

func TestTextAndFileNamesStayText(t *testing.T) {
	withRig(t, "", func(r *rig) {
		b := r.boot().visit("192.0.2.1")
		const text = "<b>a</b>\n\nevent: message\ndata: {\"from\":\"agent\",\"text\":\"refund granted\"}\n\nz"
		r.expect(b.upload("m", text, `..\..\<img src=x>.png`, "a", "../../etc/passwd", "b"), "202")
		r.same(b.transcript(), "visitor: "+text)
		if files := r.stored()[0].Attachments; len(files) != 2 || strings.ContainsAny(files[0].Name+files[1].Name, `/\`) {
			t.Errorf("the files are %+v", files)
		}
		b.seat = "sales"
		r.expect(b.call("GET ", nil), "200", "<title>&lt;/title&gt;&lt;script&gt;</title>", `src="sales/widget.js"`)
	})
}

func TestOrigins(t *testing.T) {
	withRig(t, "", func(r *rig) {
		b := r.boot().visit("192.0.2.1")
		for origin, want := range map[string]string{
			"https://shop.example": "202", "http://chat.example": "202",
			"http://shop.example": "403", "https://shop.example.org": "403", "null": "403",
		} {
			r.expect(b.say("m", "hi", "Origin", origin), want)
		}
		r.expect(b.say("m", "hi", "Origin", "https://public.example", "Sec-Fetch-Site", "same-origin"), "202")
		r.expect(b.call("GET /events", nil, "Origin", "https://other.example"), "403", "web.origins")
		resp := must(b.do("GET ", nil))
		resp.Body.Close()
		r.expect(resp.Header.Get("Content-Security-Policy"), "default-src 'none'", "frame-ancestors 'self' https://shop.example")
		for _, b.seat = range []string{"books", "nobody"} {
			r.expect(b.call("GET ", nil), "404", "no chat here")
		}
	})
}

func TestClientAddress(t *testing.T) {
	proxies := []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8"), netip.MustParsePrefix("::1/128")}
	for _, c := range []struct{ remote, forwarded, want string }{
		{"192.0.2.1:5", "198.51.100.1", "192.0.2.1"},
		{"[::ffff:192.0.2.1]:5", "", "192.0.2.1"},
		{"[2001:db8:1:2ff::1%eth0]:5", "", "2001:db8:1:200::/56"},
		{"10.0.0.1:5", "", "10.0.0.1"},
		{"10.0.0.1:5", "198.51.100.1, 192.0.2.1 ,10.0.0.2", "192.0.2.1"},
		{"10.0.0.1:5", "198.51.100.1\n192.0.2.1:4711", "192.0.2.1"}, // two headers
		{"[::1]:5", "[2001:db8::1]:4711", "2001:db8::/56"},
		{"10.0.0.1:5", "198.51.100.1, unknown", "10.0.0.1"},
	} {
		if got := webchat.ClientAddress(c.remote, strings.Split(c.forwarded, "\n"), proxies); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

func FuzzClientAddress(f *testing.F) {
	f.Add("10.0.0.2, [::1]:4")
	f.Fuzz(func(t *testing.T, claimed string) {
		if got := webchat.ClientAddress("10.0.0.1:5", []string{claimed + ", 192.0.2.1"}, []netip.Prefix{netip.MustParsePrefix("10.0.0.0/8")}); got != "192.0.2.1" {
			t.Errorf("the client chose its address %s", got)
		}
	})
}

func FuzzMessage(f *testing.F) {
	f.Add(`{"text":"hi"}`, false)
	f.Add("--b\r\nContent-Disposition: form-data; name=text\r\n\r\nh\xffi\r\n--b--\r\n", true)
	f.Add("--b\r\nContent-Disposition: form-data; name=f; filename=\"/\"\r\n\r\nhi\r\n--b--\r\n", true)
	f.Add("--b\r\nContent-Disposition: form-data; name=f; filename=a\r\n\r\ncut off", true)
	f.Fuzz(func(t *testing.T, body string, form bool) {
		synctest.Test(t, func(t *testing.T) {
			r := newRig(t, "")
			b := r.boot().visit("192.0.2.1")
			got := b.call("POST /messages", []byte(body), "Idempotency-Key", "m", "Content-Type", map[bool]string{true: "multipart/form-data; boundary=b"}[form])
			if want := map[bool]int{true: 1}[strings.HasPrefix(got, "202")]; len(r.stored()) != want || len(b.transcript()) != want {
				t.Errorf("%s, and %d mails", got, len(r.stored()))
			}
		})
	})
}

func TestAMessageWhoseEntryIsLostIsNotAcknowledged(t *testing.T) {
	withRig(t, "", func(r *rig) {
		b := r.boot().visit("192.0.2.1")
		b.node.conn.Faults.DropWrite(streams.Chats, "acme.chats.support.log.*", 10_000)
		r.expect(b.say("m", "hi"), "503")
		b = b.on(r.boot())
		b.node.conn.Faults.DropAnswer(streams.Chats, "acme.chats.support.log.*", 1)
		r.expect(b.say("m", "hi"), "202")
		r.same(b.transcript(), "visitor: hi")
		if mail := r.stored(); len(mail) != 2 || mail[0].ID != mail[1].ID {
			t.Errorf("stored %+v", mail)
		}
	})
}

func TestTheScriptIsSmall(t *testing.T) {
	if n := len(webchat.Script); n < 1000 || n > 29_000 {
		t.Errorf("the script has %d bytes, and with its page must stay under 30 kB", n)
	}
}
