package links_test

import (
	"encoding/json"
	"math/rand/v2"
	"net/url"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/mail/links"
)

func TestStripFindsALinkAsClientsQuoteIt(t *testing.T) {
	token := links.New("ada")
	s := string(token)
	forms := []string{
		s, strings.ToUpper(s), s[:25] + "…", "zz" + s, "https://safe.example/?url=" + url.QueryEscape("https://a.example/decide/"+s) + "&x",
		strings.Join(strings.Split(s, ""), "\x00"),
	}
	for _, gap := range []string{"\r\n", "\n> > ", "=\r\n", " ", "<wbr>", "<br>\n&gt; ", "\u200b"} {
		for i := 1; i < len(s); i++ {
			forms = append(forms, "> "+s[:i]+gap+s[i:]+"\n> face it")
		}
	}
	for _, form := range forms {
		stripped, found := links.Strip([]byte(form))
		if len(found) != 1 || found[0].Name() != token.Name() || strings.Contains(string(stripped), s[40:]) {
			t.Errorf("%q became %q, with %q", form, stripped, found)
		}
		if strings.HasSuffix(form, "face it") && !strings.HasSuffix(string(stripped), "\n> face it") {
			t.Errorf("%q lost more than its link: %q", form, stripped)
		}
	}
	data, _ := json.Marshal(map[string]string{"text": "> " + s[:30] + "\r\n> " + s[30:]})
	if got := links.Without(string(data)); got != `{"text":"\u003e [link removed]"}` {
		t.Errorf("got %s", got)
	}
}

func TestStripLeavesOtherText(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	text := make([]byte, 1<<20)
	for i := range text {
		text[i] = "zqtk0a \n"[random.IntN(8)]
	}
	for _, text := range [][]byte{text, []byte("zqtk"), []byte("zqtk0123"), nil} {
		if stripped, found := links.Strip(text); found != nil || len(stripped) != len(text) {
			t.Errorf("found %q", found)
		}
	}
}

func TestOnlyAWholeTokenProves(t *testing.T) {
	token := links.New("ada")
	if got, ok := links.Parse(string(token)); !ok || got != token || token.Person() != links.PersonOf("ada") {
		t.Errorf("%s is read as %s, %t", token, got, ok)
	}
	for _, s := range []string{"", string(token[:len(token)-1]), string(token) + "0", "x" + string(token)} {
		if _, ok := links.Parse(s); ok {
			t.Errorf("%q is a token", s)
		}
	}
	if token.Proof("a@x") == token.Proof("b@x") || token.Proof("a@x") == links.New("ada").Proof("a@x") {
		t.Error("a proof holds for another address or token")
	}
}

func FuzzStrip(f *testing.F) {
	f.Add([]byte(`{"a":"\nzqtk0123456789abcdef\n\u003e 01"}`))
	f.Fuzz(func(t *testing.T, text []byte) {
		stripped, _ := links.Strip(text)
		if _, found := links.Strip(stripped); found != nil || json.Valid(text) && !json.Valid(stripped) {
			t.Errorf("%q became %q", text, stripped)
		}
	})
}
