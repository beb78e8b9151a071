package webchat_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
)

// Visitors choose the same message ids, and users have ids that look like subjects, paths and each other.
func TestNoVisitorReadsAnothersChat(t *testing.T) {
	withRig(t, "", func(r *rig) {
		nodes, random := []*node{r.boot(), r.boot()}, rand.New(rand.NewPCG(47, 4))
		all := []browser{nodes[0].visit("192.0.2.1"), nodes[1].visit("192.0.2.1")}
		all[0].say("first", "hi")
		_, anonymousID, _ := strings.Cut(r.stored()[0].Sender, ":visitor:")
		for i, id := range []string{anonymousID, "42", "*", ">", "a.b", "a/m0", "a%2Fm0", "a", "../42", "visitor:" + anonymousID} {
			all = append(all, nodes[0].user("support", fmt.Sprint("192.0.2.", 10+i), id))
		}
		all = append(all, nodes[0].user("sales", "192.0.2.2", "42"))
		tabs, want := make([]*tab, len(all)), make([][]string, len(all))
		want[0] = []string{"visitor: hi"}
		for i, b := range all {
			tabs[i] = b.on(nodes[i%2]).open()
		}
		for range 100 {
			i := random.IntN(len(all))
			text := fmt.Sprint("secret of ", i)
			r.expect(all[i].on(nodes[random.IntN(2)]).say(fmt.Sprint("m", len(want[i])), text), "202")
			mail := r.stored()
			nodes[random.IntN(2)].post(mail[len(mail)-1], channel.KindReply, text)
			want[i] = append(want[i], "visitor: "+text, "agent: "+text)
		}
		for i, b := range all {
			var live []string
			for _, e := range tabs[i].news() {
				if strings.Contains(e, ": ") {
					live = append(live, e)
				}
			}
			r.same(live, want[i]...)
			r.same(b.transcript(), want[i]...)
		}
		ids := map[string]bool{}
		for _, m := range r.stored() {
			if ids[m.ID] || m.Sender != m.Conversation || m.Sender != m.Baggage.ReplyTo {
				t.Errorf("the mail is not its visitor's alone: %+v", m)
			}
			ids[m.ID] = true
		}
	})
}

func TestAChangedPassOpensNothing(t *testing.T) {
	withRig(t, "", func(r *rig) {
		b := r.boot().visit("192.0.2.1")
		b.say("m", "mine")
		for i := range b.token {
			changed := b
			changed.token = b.token[:i] + map[bool]string{true: "3", false: "2"}[b.token[i] == '2'] + b.token[i+1:]
			r.expect(changed.say("x", "theirs"), "401")
			r.advance(time.Second)
		}
		elsewhere, none := b, b
		elsewhere.seat, none.token = "sales", ""
		r.expect(elsewhere.say("x", "theirs"), "401")
		r.expect(none.call("GET /events", nil), "401")
		r.same(b.transcript(), "visitor: mine")
	})
}

func TestAPassLastsAsLongAsItIsRenewed(t *testing.T) {
	withRig(t, "", func(r *rig) {
		b := r.boot().visit("192.0.2.1")
		b.say("m1", "one")
		b.node.stop()
		r.advance(29 * 24 * time.Hour)
		old := b.on(r.boot())
		b = old
		b.token = old.renew()
		r.same(b.transcript(), "visitor: one")
		b.say("m2", "two")
		r.advance(2 * 24 * time.Hour)
		r.same(b.transcript(), "visitor: two")
		r.expect(old.say("m3", "three"), "401")
		old.token = old.renew()
		r.same(old.transcript())

		cut := b.on(r.boot())
		cut.node.visit("192.0.2.2") // it has today's key, and not that of the pass
		cut.node.conn.Faults.CutOff(true)
		r.expect(cut.call("POST /visitor", nil), "503") // a new pass would lose the conversation
	})
}

func TestSignIn(t *testing.T) {
	withRig(t, "", func(r *rig) {
		n, hour := r.boot(), time.Now().Add(time.Hour).Unix()
		type claims = jwt.MapClaims
		for name, token := range map[string]string{
			"another secret": signed(strings.ToUpper(siteSecret), claims{"sub": "42", "exp": hour}),
			"no expiry":      signed(siteSecret, claims{"sub": "42"}),
			"expired":        signed(siteSecret, claims{"sub": "42", "exp": hour - 4000}),
			"no user":        signed(siteSecret, claims{"exp": hour}),
			"a line break":   signed(siteSecret, claims{"sub": "4\n2", "exp": hour}),
			"a long id":      signed(siteSecret, claims{"sub": strings.Repeat("/", 50), "exp": hour}),
			"unsigned":       must(jwt.NewWithClaims(jwt.SigningMethodNone, claims{"sub": "42", "exp": hour}).SignedString(jwt.UnsafeAllowNoneSignatureType)),
		} {
			if got := (browser{n, "support", "192.0.2.1", token}).say("m", "hi"); !strings.HasPrefix(got, "401") {
				t.Errorf("%s: %s", name, got)
			}
		}
		r.expect(browser{n, "weak", "192.0.2.1", signed("hunter2", claims{"sub": "42", "exp": hour})}.say("m", "hi"), "503")
		r.expect(browser{n, "weak", "192.0.2.1", ""}.call("POST /visitor", nil), "401")
		if len(r.stored()) > 0 {
			t.Fatalf("stored %+v", r.stored())
		}

		ada := browser{n, "support", "192.0.2.1", signed(oldSecret, claims{"sub": 42, "name": "Ada L.", "exp": time.Now().Add(time.Minute).Unix()})}
		r.expect(ada.say("m", "hi"), "202")
		if m := r.stored()[0]; m.Sender != "web:support:user:42" || m.SenderName != "Ada L." || string(m.Data) != `{"text":"hi","user":"42"}` {
			t.Errorf("the mail is %+v", m)
		}
		r.same(n.user("support", "192.0.2.9", "42").transcript(), "visitor: hi") // on another device
		tab := ada.open()
		tab.news()
		r.advance(3 * time.Minute)
		r.same(tab.news(), "end")

		anonymous := n.visit("192.0.2.1")
		r.expect(anonymous.call("POST /messages", []byte(`{"text":"hi","user":"42"}`), "Idempotency-Key", "m"), "202")
		if data := string(r.stored()[1].Data); data != `{"text":"hi"}` {
			t.Errorf("a visitor has claimed to be a user: %s", data)
		}
		r.company.Roles[0].Web.RequireSignIn = true
		r.expect(anonymous.say("m2", "hi"), "401")
	})
}

func TestErase(t *testing.T) {
	withRig(t, "", func(r *rig) {
		n := r.boot()
		all := []browser{n.user("support", "192.0.2.1", "1"), n.user("support", "192.0.2.1", "2"), n.user("support", "192.0.2.1", "3"), n.user("sales", "192.0.2.1", "1")}
		for _, b := range all {
			b.say("m", "marker")
		}
		left := func() (counts []string) {
			for _, b := range all {
				counts = append(counts, fmt.Sprint(len(b.transcript())))
			}
			return counts
		}
		for _, name := range []string{r.stored()[0].Sender, r.stored()[1].Conversation, "email:1", "web:support:user:*"} {
			must(0, n.chats.EraseVisitor(n.ctx, name))
		}
		r.same(left(), "0", "0", "1", "1")
		must(0, n.chats.EraseSeat(n.ctx, "support"))
		r.same(left(), "0", "0", "0", "1")
		r.expect(all[0].say("m2", "again"), "202")
	})
}

func FuzzParseVisitor(f *testing.F) {
	f.Add("web:support:user:a:b")
	f.Add("web:*:visitor:>")
	f.Fuzz(func(t *testing.T, s string) {
		if v, ok := webchat.ParseVisitor(s); ok && (v.String() != s || strings.ContainsAny(v.Seat, ".*> ") || strings.ContainsAny(v.ID, "/\r\n")) {
			t.Errorf("%q is read as %+v", s, v)
		}
	})
}
