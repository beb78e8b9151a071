package webchat_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
	"github.com/seat-tenure/tenure/internal/config/texts"
	"github.com/seat-tenure/tenure/internal/mail/attach"
)

var german = texts.Set{Language: "de", Own: map[string]map[texts.Key]string{
	"de": {texts.Failed: "Das ging schief.", texts.NeedsJavaScript: "<b>Bitte", texts.NoChat: "Geheim"},
}}

func TestARequestChoosesItsLanguage(t *testing.T) {
	withRig(t, "", func(r *rig) {
		r.company.Roles[0].Texts, r.company.Roles[3].Texts = german, german
		b := r.boot().visit("192.0.2.1")
		r.expect(b.call("GET ", nil), "200", `<html lang="de">`, "&lt;b&gt;Bitte")
		r.expect(b.call("GET ?lang=es", nil), "200", `<html lang="es">`, "necesita JavaScript")
		r.expect(b.call("GET /settings?lang=it", nil), "200", `"language":"de"`, `"failed":"Das ging schief."`, `"send":"Senden"`)
		r.expect(b.call("GET /settings?lang=fr-CA", nil), "200", `"language":"fr"`, `"failed":"Désolé`)
		r.expect(b.say("m1", " "), "400", "Die Nachricht ist leer.")
		r.expect(b.call("POST /messages?lang=fr", []byte(`{"text":"`+strings.Repeat("a", 8001)+`"}`), "Idempotency-Key", "m1"), "413", "8000 caractères")
		r.expect(b.upload("m2", "", "a.txt", strings.Repeat("a", attach.MaxBytes+1)), "413", `\"a.txt\" wurde nicht angenommen: eine Datei`)

		moved := must(b.do("GET /?lang=fr", nil))
		moved.Body.Close()
		r.expect(moved.Header.Get("Location"), "../support?lang=fr")

		b.seat = "books" // it has no chat, and must look like a seat that does not exist
		r.expect(b.call("GET /settings", nil), "404", "There is no chat here.")
	})
}

func TestANoticeIsReadInThePagesLanguage(t *testing.T) {
	withRig(t, "", func(r *rig) {
		r.company.Roles[0].Texts = german
		b := r.boot().visit("192.0.2.1")
		b.say("m1", "hi")
		for _, p := range []channel.Post{{ID: "a", Notice: texts.Failed}, {ID: "b", Notice: "of_a_later_release"}, {ID: "c"}} {
			p.Kind, p.To, p.Text = channel.KindApology, r.stored()[0].Baggage.ReplyTo, "as posted"
			must(webchat.Channel{Store: b.node.chats}.Send(b.node.ctx, p))
		}
		for query, want := range map[string]string{"": "Das ging schief.", "?lang=en": "Sorry, I could not finish this."} {
			tab := b.openAt("POST /events" + query)
			r.same(tab.news(), "visitor: hi", "notice: "+want, "notice: as posted", "notice: as posted", "ready")
			tab.Close()
		}
	})
}
