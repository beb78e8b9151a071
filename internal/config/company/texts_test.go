package company_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/config/texts"
)

// supportWith parses a company whose seat has some more keys.
func supportWith(more string) (company.Role, error) {
	c, err := company.Parse("company.yaml", []byte(`company: {name: Shop}
roles:
  - {handle: support, runner: {echo: {}}, `+more+`}
  - {handle: sales, runner: {echo: {}}}
  - {handle: ada, kind: human}
  - {handle: bob, kind: human, access: decide, seats: [sales]}
`))
	role, _ := c.Role("support")
	return role, err
}

func TestLanguageIsReadAsPeopleTypeIt(t *testing.T) {
	for _, tag := range []string{"de", "DE", "de-AT", "de_DE", "de_DE.UTF-8", `" de "`, "German", "Deutsch"} {
		if role, err := supportWith("language: " + tag); err != nil || role.Texts.Language != "de" {
			t.Errorf("%s: got %q, %v", tag, role.Texts.Language, err)
		}
	}
}

func TestOwnTextsBelongToALanguage(t *testing.T) {
	role, err := supportWith(`texts: {failed: "Das ging schief.\n", send: {FR: Go, de-AT: Los}}, language: de`)
	if err != nil {
		t.Fatal(err)
	}
	for page, want := range map[string]string{
		"": "Das ging schief. Los", "it": "Das ging schief. Los",
		"fr-CA": "Désolé, je n’ai pas pu terminer. Go", "en": "Sorry, I could not finish this. Send",
	} {
		if set := role.Texts.In(page); set.Get(texts.Failed)+" "+set.Get("send") != want {
			t.Errorf("on a page in %q: got %q and %q, want %q", page, set.Get(texts.Failed), set.Get("send"), want)
		}
	}
}

func TestEscalationKeys(t *testing.T) {
	for more, want := range map[string]time.Duration{"escalate_to: ada": time.Hour, "escalate_to: ada, escalate_within: 7d": 7 * 24 * time.Hour} {
		if role, err := supportWith(more); err != nil || role.EscalateTo != "ada" || role.EscalateWithinOrDefault() != want {
			t.Errorf("%s: got %q, %v, %v", more, role.EscalateTo, role.EscalateWithinOrDefault(), err)
		}
	}
}

func TestBadKeysForCustomers(t *testing.T) {
	for _, bad := range [][2]string{
		{"escalate_to: adda", "write ada"},
		{"escalate_to: sales", "name a role with kind: human"},
		{"escalate_to: bob", "add support to that role's seats"},
		{"escalate_within: 1h", "write escalate_to:"},
		{"escalate_to: ada, escalate_within: 0s", "between 1s and 7d"},
		{"escalate_to: ada, escalate_within: 8d", "between 1s and 7d"},
		{"language: it", "write one of de, en, es, fr"},
		{"language: no", "write one of de, en, es, fr"},
		{"language: den", "write one of de, en, es, fr"},
		{"texts: {Ask-for-person: a}", "write ask_for_person"},
		{"texts: {zzzzzzzzzz: a}", "reference/texts.md"},
		{`texts: {failed: " "}`, "is empty"},
		{`texts: {failed: "a\0"}`, "control character"},
		{"texts: {failed: " + strings.Repeat("a", 1001) + "}", "shorten it"},
		{`texts: {failed: "Sorry, {name}"}`, "has no placeholders"},
		{`texts: {too_long: "At most {most}"}`, "use only {max}"},
		{`texts: {too_long: "At most {{max}}"}`, "use only {max}"},
		{"texts: {remove_file: {name}}", "put the text in quotes"},
		{"texts: {failed: {it: a}}", "write one of de, en, es, fr"},
		{"texts: {failed: {de-AT: a, de-CH: b}}", "a second text"},
	} {
		if _, err := supportWith(bad[0]); err == nil || !strings.Contains(err.Error(), bad[1]) {
			t.Errorf("with %.60s: got %v, want %q", bad[0], err, bad[1])
		}
	}
}

func TestWarningsOfKeysForCustomers(t *testing.T) {
	escalating := strings.Replace(noticesDocument, "kind: human", "kind: human, access: decide", 1) + "    escalate_to: ada\n"
	for doc, want := range map[string]string{
		escalating: "",
		strings.Replace(escalating, "to: ada", "to: bob", 1): "bob has no access",
		strings.Replace(escalating, "to: ada", "to: eve", 1): "eve gets no notices",
		strings.NewReplacer(", notices_from: support", "", "    remind_after: 4h\n", "", ", notify: [Slack, e-mail]", "").Replace(escalating): "no seat sends notices",
		escalating + "    texts: {too_long: Too long.}\n": "lacks the placeholder {max}",
	} {
		got := slices.DeleteFunc(company.Warnings("company.yaml", []byte(doc)), func(p strictyaml.Problem) bool {
			return !strings.Contains(p.Path, "escalate_to") && !strings.Contains(p.Path, "texts")
		})
		if (len(got) == 0) != (want == "") || want != "" && !strings.Contains(got.Error(), want) {
			t.Errorf("got %v, want %q", got, want)
		}
	}
}
