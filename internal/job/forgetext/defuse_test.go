package forgetext_test

import (
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/ast"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/text"

	"github.com/seat-tenure/tenure/internal/job/forgetext"
)

// In the tables, ¦ is a joiner that must be inserted, and ´ is a backtick.
var (
	given = strings.NewReplacer("¦", "", "´", "`")
	shown = strings.NewReplacer("\u2060", "¦", "`", "´")
)

var comments = []string{
	// Text that does not act stays as it is.
	"", "I fixed the bug, see #2 and team/shop#3. Closed it.", "prefixes #2, a fixture for #2", "meet @ 5, and/or use /tmp\n- /etc/hosts",
	"ada@example.com, [a@b.co](mailto:a@b.co), actions/checkout@v4, ssh://git@forge.test/a", "&#640; [skip ci]",
	"https://a.test/@eve and [a](https://a.test/@types/fix#2)", "see https://a.test/o/r/issues/2 for testdata/fixtures",

	// Addresses.
	"**https://www.npmjs.com/package/@types/node** \"https://a.test/@eve\" 'https://a.test/@eve'", "https://a.test/app/(shop)/@modal/page.tsx",
	"https://a.test?u=@eve www.npmjs.com/package/@types/node", "[x](./packages/@acme/ui/a.ts), [´a.ts´](../@acme/a.ts)", "[a\n\nhttps://a.test/@eve",
	"https://closed.test:3000/o/r/issues/2", "a/@¦eve \"www.a.test/@¦eve\"", "[see https://a.test/@¦eve]", "[[a] \\] https://a.test/@¦eve",
	"\\[x](./@¦eve) [a][b](./@¦eve) [a](./b)/@¦eve", "\"https://a.test/_@¦eve_ \"https://a.test/_b@c.de@¦eve \"https://a.test/_f¦ixes #2_",
	"www.0/@a.b@¦eve", "www.=a.b@¦eve http://a#a.b@¦eve", "~~~\n@\n~~~\n_@¦eve_", "https://a.test/@\n_@¦eve_",
	"<pre>\n</pre> https://a.test/@¦eve", "a\rb https://a.test/@¦eve",

	// Keywords.
	"f¦ixes #2, C¦LOSED: #3, r¦esolve team/shop#4, r¦eopens !5, f¦ix GH-6, c¦losing#7", "f¦ixes https://a.test/o/r/pull/2",
	"f¦ixes **#2**", "_f¦ixes_ #2", "a*f¦ixes #2*", "f¦ixes [#2](url)", "f¦ixes \\#2", "f¦ixes\n#2", "> f¦ixes \\\n> #2", "f¦ixes <b id='a'>#2</b>",
	"f¦i  \nxes #  \n2", "f¦i**x**es #2", "&#102;¦i&#x58;&#101;s&nbsp;&#35;2", "f¦ixes &num;2", "f¦ix/f¦ix/f¦ix#1",
	"f¦ixes " + strings.Repeat("\\\n", 200) + "#2", "f¦ixes [that](/o/r/issues/2)", "f¦ixes t\n\nhttps://a.test/eam/shop/issues/2",
	"I f¦ixed it in https://a.test/o/r/pull/4. I fixed it; call f.Close and go.", "[^a]: https://a.test/eam/shop/issues/2\n\na[^a] f¦ixes t",

	// Mentions.
	"@¦eve, (@¦acme/owners) cc:@¦ada @¦dependabot merge", "&#64;¦eve &#x040;¦eve &commat;¦eve <p>&#64¦eve &#x40¦zed &#32@¦eve", "\\@¦eve", "@¦&#101;ve",
	"_a_@¦eve", "@¦**eve**", "@¦  \neve", "@¦\r  \neve", "ſ@¦eve", "@¦_@¦_@¦_@¦eve", "www.a.com@¦eve http://a.test:80@¦eve a@b.co@¦eve", "xhttps://a.test/@¦eve",
	"<div>\nhttps://a.test/@¦eve\n</div>",

	// Commands.
	"/¦deploy production\n  /¦lgtm\n> > /¦close\n\n\t/¦approve\r/¦hold", "\\/¦deploy\n&#47;¦deploy\n&sol;¦deploy\n**/¦deploy**\n\u200b/¦deploy",

	"/work/repo/a.go was changed\n/api/users returns 500", "/¦deploy a/b\n/¦deploy</b>\n/¦label,a/b\r/¦hold\r/¦ok-to-test",

	// Code.
	"a non-´nil´ error. Run ´npm i @types/node´", "foo(´x´) or foo(´@a´)", "为API添加了´@Override´", "´ada@example.com´ ´@a´",
	"List<?> and List<?> need ´@a´\n´´´\n@a\n´´´", "Add <!DOCTYPE html> and ´@a´\n\n<!DOCTYPE html>\n\n´´´\n@a\n´´´", "a <!-- b --> ´@a´",
	"´´´py\n@decorator\n/usr/bin/env\n# fixes #2\n´´´\n@¦eve", "~~~\n@a\n~~~", "1. Run:\n   ´´´\n   @a\n   ´´´", "> ´´´\n> @a\n@¦eve", "´´´\r\n@a\r\n´´´\r\n@¦eve",
	"Use ´@a´/´@b´ (´´ fixes #2 ´´), ´https://a.test´ or ´a | @b´, @¦eve", "<details>\n\n´´´\n@a <!-- [^a]:\n´´´\n</details>", "´´´\n@unclosed",
	"| a | b |\n|---|---|\n| ´@a´ | @¦eve |",

	// What only looks like code, or is not code everywhere.
	"<div>\n´´´\n@¦eve\n´´´\n</div>\n\n´´´\n@a\n´´´", "\\´@¦eve´", "´@¦eve", "´´´ a´\n@¦eve\n", "    @¦eve", "´a\n/¦deploy\n´", "<a title='´'>@¦eve´",
	"| a | b |\n|---|---|\n| ´a | @¦eve´ |", "´@a´ http://a.test/´ @¦eve ´\n´´´\n@a\n´´´", "a´b@c.de @¦eve ´", "´´´\n\r´´´\r@¦eve",
	"www.a.test/´ @¦eve ´", "a <?> ´ ?> ´ ´ @¦eve ´", "a <!b ´ > ´ ´ @¦eve ´", "a <![CDATA[ ´ ]]> ´ @¦eve ´", "- <!a\n  ´´´\n  >\n  @¦eve", "# ´ @¦eve {a=\"´\"}",
	"[^a]: b\n\n  ´´´\n@¦eve", "a\n: b\n\n  ´´´\n@¦eve", "a <!-- -- ´ --> ´ ´ @¦eve ´", "a\n\n´a\n: b´\n\n  ´´´\n@¦eve", strings.Repeat("[", 5000) + " ´@¦eve´",
}

func TestDefuse(t *testing.T) {
	for _, want := range comments {
		if got := shown.Replace(forgetext.Defuse(given.Replace(want))); got != want {
			t.Errorf("got  %.300q\nwant %.300q", got, want)
		}
	}
}

var titles = []string{
	"fix: the crash in #12", "Draft a letter to ada@example.com", "Wipe the cache", "Typo, c¦loses #1", "´f¦ixes #1´ for ´@¦eve´", "/¦deploy",
	"/api/users returns 500", "Show [no data]", "می\u200cخواهم", "❤\ufe0f\u200d🔥",
	"F¦ixes https://a.test/o/r/issues/2", "W¦IP: a", "[w¦ip] a", "D¦raft: a", "[D¦raft] a", "a [¦skip ci] [¦CI SKIP] [¦no ci] ***N¦O_CI*** s¦kip-checks: true",
}

func TestTitle(t *testing.T) {
	cases := map[string]string{
		" \u202eWI\u200bP:\u00a0 a\U000e0041\r\nb ": "W¦IP: a b",
		"\u200dWI\u200cP\ufe0f\u00a0\u200da":        "W¦IP a",
		"\u200b \u3164":                             "",
		strings.Repeat("ä", 255):                    strings.Repeat("ä", 255),
		strings.Repeat("ä", 256):                    strings.Repeat("ä", 254) + "…",
		strings.Repeat("@a ", 80):                   strings.Repeat("@¦a ", 63) + "@…",
	}
	for _, want := range titles {
		cases[given.Replace(want)] = want
	}

	for title, want := range cases {
		if got := shown.Replace(forgetext.Title(title)); got != want {
			t.Errorf("%q became %q, want %q", title, got, want)
		}
	}
}

var (
	extended = goldmark.New(goldmark.WithExtensions(extension.GFM, extension.DefinitionList, extension.Footnote)).Parser()
	acting   = regexp.MustCompile(`(?i)(?:^|[\s(\[])(?:@[\w-]|(?:close[sd]?|fix(?:e[sd])?|resolve[sd]?|reopen(?:s|ed)?):? [#!]\d)`)
)

// proseOf returns what a forge searches: the text outside code and links, with a line break wherever markup divides it.
func proseOf(comment string) string {
	var prose strings.Builder
	_ = ast.Walk(extended.Parse(text.NewReader([]byte(comment))), func(n ast.Node, entering bool) (ast.WalkStatus, error) {
		if part, ok := n.(*ast.Text); ok && entering && !part.IsRaw() {
			if before, ok := n.PreviousSibling().(*ast.Text); !ok || before.SoftLineBreak() {
				prose.WriteByte('\n')
			}
			prose.Write(part.Value([]byte(comment)))
		}
		return ast.WalkContinue, nil
	})

	return prose.String()
}

func FuzzDefuse(f *testing.F) {
	for _, comment := range comments {
		f.Add(given.Replace(comment))
	}
	f.Fuzz(func(t *testing.T, comment string) {
		comment = strings.ToValidUTF8(comment, "")
		got := forgetext.Defuse(comment)
		if forgetext.Restore(got) != forgetext.Restore(comment) || forgetext.Defuse(got) != got {
			t.Errorf("%q became %q, and then %q", comment, got, forgetext.Defuse(got))
		}
		if phrase := acting.FindString(proseOf(got)); phrase != "" {
			t.Errorf("%q still has %q", got, phrase)
		}
	})
}

func FuzzTitle(f *testing.F) {
	for _, title := range titles {
		f.Add(given.Replace(title))
	}
	f.Fuzz(func(t *testing.T, title string) {
		got := forgetext.Title(title)
		if utf8.RuneCountInString(got) > 255 || forgetext.Title(got) != got || acting.MatchString(got) {
			t.Errorf("%q became %q, and then %q", title, got, forgetext.Title(got))
		}
		for _, phrase := range forgetext.Acts(title, 1) {
			if phrase == "" || len(phrase) > 100 || strings.Contains(phrase, "\n") {
				t.Errorf("%q has the phrase %q", title, phrase)
			}
		}
	})
}
