package email_test

import (
	"encoding/base64"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/internal/mail/links"
)

// within returns a part that has these parts. Its boundary is its own.
func within(kind string, parts ...string) string {
	boundary := fmt.Sprintf("b%d-", len(strings.Join(parts, "")))
	return "Content-Type: multipart/" + kind + "; boundary=" + boundary + "\n\n--" + boundary + "\n" + strings.Join(parts, "\n--"+boundary+"\n") + "\n--" + boundary + "--"
}

func nested(levels int, part string) string {
	for range levels {
		part = within("mixed", part)
	}
	return part
}

func forward(message string) string { return "Content-Type: message/rfc822\n\n" + message }

func encoded(mediaType, text string) string {
	return "Content-Type: " + mediaType + "\nContent-Transfer-Encoding: base64\n\n" + base64.StdEncoding.EncodeToString([]byte(text))
}

// lastFile returns what is stored of the last file that is attached to a message with these parts.
func lastFile(t *testing.T, parts ...string) string {
	t.Helper()
	c := email.ParseContent(email.Heading{}, []byte(within("mixed", parts...)))
	c.Files = slices.DeleteFunc(c.Files, func(f email.Enclosure) bool { return f.Embedded })
	if c.TooLarge || len(c.Files) == 0 {
		t.Fatalf("too large: %v, with %d files", c.TooLarge, len(c.Files))
	}
	return string(c.Files[len(c.Files)-1].Data)
}

func TestALinkInAForwardIsShownToTheStore(t *testing.T) {
	token := links.New("ada")
	link := encoded("text/plain", "Decide at "+string(token))
	for name, message := range map[string]string{
		"text":        link,
		"subject":     "Subject: =?utf-8?B?" + base64.StdEncoding.EncodeToString([]byte(token)) + "?=\n\nhello",
		"alternative": within("alternative", "\nhello", encoded("text/html", "<p>"+string(token))),
		"file":        within("mixed", "\nhello", encoded("application/octet-stream", string(token))),
		"forwards":    within("mixed", "\nhello", forward(forward(link))),
		"split":       within("alternative", "\nhello", "\n"+string(token[:9])+"\ufeff"+string(token[9:])),
		"file name":   encoded("application/pdf; name="+string(token)+".pdf", "x"),
	} {
		file := lastFile(t, forward(message))
		if _, found := links.Strip([]byte(file)); !slices.Equal(found, []links.Token{token}) || strings.Count(file, string(token)) != 1 {
			t.Errorf("%s: the store finds %q in %q", name, found, file)
		}
	}
}

func TestEachLinkInAForwardIsListedOnce(t *testing.T) {
	both := "\n" + string(links.New("ada")) + " and " + string(links.New("bob"))
	file := lastFile(t, forward(within("alternative", both, both)))
	if strings.Count(file, "\n\n(") != 2 {
		t.Errorf("it is stored as %q", file)
	}
}

func TestAnAttachedMessageIsOpened(t *testing.T) {
	file := func(name, header string) string { return header + encoded("image/png; name="+name, name) }
	const logo = "Content-ID: <1>\n"
	inner := "From: =?utf-8?Q?Zo=C3=AB?= <z@a.example>\nReceived: by x\nSubject: Damage\n" + within("mixed",
		encoded("text/html", "<p>Crushed."),
		forward("From: depot@b.example\n"+within("mixed", encoded("text/plain", "Sorry."), file("their-logo", logo), file("label", ""))), file("tube", ""))
	const plain = "Content-Type: text/plain; charset=utf-8\n\n"
	const text = "From: Zoë <z@a.example>\nSubject: Damage\n" + plain + "Crushed.\n\nFrom: depot@b.example\n" + plain + "Sorry."
	for _, part := range []string{forward(inner), encoded("message/global", inner), encoded("application/octet-stream; name=Mail.EML", inner)} {
		_, c := parse(within("mixed", "\nSee this.", part, file("own", ""), file("own-logo", logo)))
		var got []string
		for _, f := range c.Files {
			got = append(got, fmt.Sprint(string(f.Data), " ", f.Embedded)) // too many embedded files refuse no message
		}
		if want := []string{text + " false", "own false", "label true", "tube true", "their-logo true", "own-logo true"}; !slices.Equal(got, want) {
			t.Errorf("the files are %q, want %q", got, want)
		}
	}
}

// Each message and each of its forwards is within the limits, but not all of them together.
func TestForwardsShareTheLimitsOfTheirMessage(t *testing.T) {
	link := encoded("text/plain", "Decide at "+string(links.New("ada")))
	_, unread, _ := strings.Cut(link, "\n\n")
	many := func(n int, part string) string { return within("mixed", slices.Repeat([]string{part}, n)...) }
	header := "X: " + strings.Repeat("a", 120<<10) + "\n"
	text := within("alternative", "\na", "\n"+strings.Repeat("a", 3<<20))
	for name, parts := range map[string][]string{
		"depth":        {nested(10, forward(nested(10, link)))},
		"parts":        {forward(many(300, "\na")), forward(within("mixed", many(300, "\na"), link))},
		"headers":      {many(5, header+"\na"), forward(within("mixed", many(5, header+"\na"), link))},
		"markup":       {text, forward(within("mixed", text, link))},
		"forwards":     {forward(forward(forward(forward(link))))},
		"not the last": {forward(within("mixed", forward(forward(forward(link))), forward("\na")))},
		"one header":   {forward(header + header + link)},
	} {
		if stored := lastFile(t, parts...); !strings.HasSuffix(stored, "too deeply nested]") || strings.Contains(stored, unread) {
			t.Errorf("%s: the file ends in %q", name, stored[max(len(stored)-200, 0):])
		}
	}
	if stored := lastFile(t, many(8, header+"\na"), forward("Subject: Damage\n"+header+"\na")); strings.Contains(stored, "Damage") {
		t.Errorf("a header past the limit is decoded: %q", stored)
	}
	if c := email.ParseContent(email.Heading{}, []byte(many(12, header+"\na"))); !c.TooLarge {
		t.Error("a message with 1.4 MiB of headers is read")
	}
}
