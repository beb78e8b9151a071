package finder_test

import (
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/internal/history/erase/finder"
)

func TestPastedSender(t *testing.T) {
	for _, text := range []string{
		"a@example.net", "Email:A@Example.net", "Spam <a@example.net>", `"Spam, Inc." <a@example.net>;`, "From: Spam <a@example.net>", "a@example.net,",
		"mailto:a%40example.net?subject=Re:Hi", "From:a@example[.]net", "[a@example.net](mailto:a@example.net)", "'a@example.net'.", "\u200ba@example.net\u00a0(Spam)",
	} {
		if got, err := finder.PastedSender(text); err != nil || got != "a@example.net" {
			t.Errorf("%q: got %q, %v", text, got, err)
		}
	}

	for _, text := range []string{"slack:U0456", "email:*@example.net", "email:x”a@example.net", "web:shop:user:Ada@example.org", "@ada", "@ada:example.org", "@ada@example.org", "Ada L", "o'neil+a@example.net"} {
		if got, err := finder.PastedSender(text); err != nil || got != text {
			t.Errorf("%q: got %q, %v", text, got, err)
		}
	}

	for _, text := range []string{"a@example.net, b@example.net", "email:a@example.net email:b@example.net", "@example.net", "*@example.net", "a@"} {
		if got, err := finder.PastedSender(text); err == nil {
			t.Errorf("%q is taken for %q", text, got)
		}
	}
}

func TestAnOddAddressIsNotTakenForAnother(t *testing.T) {
	for _, address := range []string{"a@example.net", "x”a@example.net", "a@ex*ample.net", "*@example.net"} {
		for _, pasted := range []string{address + ".", "'" + address + "'", "`" + address + "`", "“" + address + "”.", "‘" + address + ".’", "«" + address + "»"} {
			if got := finder.Spellings("email:" + pasted)[0]; got != address {
				t.Errorf("%s is blocked as %s", pasted, got)
			}
		}
	}
}

// A block that an earlier release has stored is for the name as it was typed.
func FuzzSpellingsKeepStoredBlocks(f *testing.F) {
	f.Add("Spam <a@müller.example>")
	f.Add("email:A@example.net")
	f.Fuzz(func(t *testing.T, sender string) {
		key := finder.Key("key")
		if names := finder.Spellings(sender); !slices.ContainsFunc(names, func(name string) bool { return key.Blocked(name) == key.Blocked(sender) }) {
			t.Errorf("%q has only %q", sender, names)
		}
	})
}
