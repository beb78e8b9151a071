package email_test

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/email"
)

func parse(message string) (email.Heading, email.Content) {
	h := email.ParseHeading([]byte(message))
	return h, email.ParseContent(h, []byte(message))
}

func mailOf(message string) events.Mail {
	h, c := parse(message)
	return email.MailOf("support", h, c)
}

// multipart joins parts, each of which has its header.
func multipart(kind string, parts ...string) string {
	return fmt.Sprintf("Content-Type: multipart/%s; boundary=\"=_%[1]s\"\n\npreamble\n--=_%[1]s\n%s\n--=_%[1]s--\nepilogue", kind, strings.Join(parts, "\n--=_"+kind+"\n"))
}

func TestTextIsDecoded(t *testing.T) {
	const plain, html = "Content-Type: text/plain; ", "Content-Type: text/html\n\n"
	for name, c := range map[string][2]string{
		"no header on types":  {"\nHello", "Hello"},
		"Latin-1 as Windows":  {plain + "charset=ISO-8859-1\nContent-Transfer-Encoding: Quoted-Printable\n\nGr=FC=DFe, =\n5 =80", "Grüße, 5 €"},
		"KOI8-R in base64":    {plain + "charset=\"koi8-r\"\nContent-Transfer-Encoding: base64\n\n8NLJ\n18XU", "Привет"},
		"ISO-2022-JP":         {plain + "charset=iso-2022-jp\n\n\x1b$BF|K\\\x1b(B", "日本"},
		"GBK as GB2312":       {plain + "charset=gb2312\n\n\xc4\xe3\xba\xc3\xe9\x46", "你好镕"},
		"Outlook's Korean":    {plain + "charset=ks_c_5601-1987\n\n\xbe\xc8\xb3\xe7", "안녕"},
		"UTF-8 as ASCII":      {plain + "charset=us-ascii\n\nGrüße", "Grüße"},
		"an unknown label":    {plain + "charset=unknown-8bit\n\ncafé \xe9", "café \ufffd"},
		"a repeated label":    {plain + "charset=koi8-r; charset=koi8-r\n\n\xf0", "П"},
		"broken UTF-8":        {plain + "charset=utf-8\n\nää\xffbä\x00\x1b", "ää\ufffdbä"},
		"broken after a BOM":  {plain + "charset=koi8-r\n\n\ufeffa\xff\xffb", "a\ufffdb"},
		"unpadded base64":     {"Content-Transfer-Encoding: base64\n\nSGk=IHRo*ZXJl IQ", "Hi there!"},
		"a very long QP line": {"Content-Transfer-Encoding: quoted-printable\n\n" + strings.Repeat("=41", 5000), strings.Repeat("A", 5000)},
		"flowed":              {plain + "format=flowed\n\none \ntwo\n From me\n-- \nAda", "one two\nFrom me\n--\nAda"},
		"flowed with delsp":   {plain + "format=flowed; delsp=yes\n\nlo \nng", "long"},
		"a broken field":      {"no field\nContent-Type : text/html\n\n<b>Hi</b>", "Hi"},
		"no empty line":       {"Subject: x\nHello\nthere", "Hello\nthere"},
		"a reused boundary":   {multipart("mixed", multipart("mixed", "\none"), "\ntwo"), "preamble\none\ntwo"},
		"only HTML": {
			html + "<head><title>t</title><style>p{}</style></head><p>Caf&eacute;\n  &lt;b&gt;<br>two<script>x()</script></p><ul><li>a<li>b</ul>" +
				"<table><tr><td>1<td>2</table><a href='https://a.example/x'>here</a> <a href=https://b.example/>https://b.example</a><pre>a\n  b</pre>",
			"Café <b>\ntwo\n- a\n- b\n1 2\nhere (https://a.example/x) https://b.example\na\n  b",
		},
		"numbered lists":       {html + "</ol><ol><li>a<ul><li>b</ul><li>c</ol><ol start=7><li>d</ol><li>e", "1. a\n- b\n2. c\n7. d\n- e"},
		"a meta charset":       {html + "<meta charset=windows-1251>\xcf\xf0", "Пр"},
		"alternatives":         {multipart("alternative", "\nplain", html+"rich"), "plain"},
		"an empty alternative": {multipart("alternative", "\n ", html+"rich"), "rich"},
		"text around an image": {multipart("mixed", "\nbefore", "Content-Type: image/png\n\nx", "\nafter"), "before\nafter"},
		"no last boundary":     {"Content-Type: multipart/mixed; boundary=b\n\n--b\n\ncut off", "cut off"},
		"a wrong boundary":     {"Content-Type: multipart/mixed; boundary=b\n\njust text", "just text"},
	} {
		for _, end := range []string{"\n", "\r\n"} {
			if _, got := parse(strings.ReplaceAll("From: ada@a.example\n"+c[0], "\n", end)); got.Text != c[1] || got.TooLarge {
				t.Errorf("%s: %.200q, want %.200q", name, got.Text, c[1])
			}
		}
	}
}

func TestHistoryIsSeparated(t *testing.T) {
	const html = "Content-Type: text/html\n"
	for name, c := range map[string]struct{ header, body, want string }{
		"Gmail":         {"", "Yes.\n\nOn Mon, Jan 5, 2026 at 3:04\u202fPM Support <s@shop.example> wrote:\n\n> OLD\n>\n", "Yes."},
		"Gmail wrapped": {"", "Yes.\n\nOn Mon, 5 Jan 2026 at 15:04, The Shop's Support <\ns@shop.example> wrote:\n\n> OLD\n>\n\n\n-- \nAda", "Yes.\n\n--\nAda"},
		"Gmail Chinese": {"", "好。\n\nSupport <s@shop.example> 于2026年1月5日周一 15:04写道：\n\n> OLD", "好。"},
		"Gmail HTML": {html, `<div dir="ltr">Yes.</div><br><div class="gmail_quote"><div dir="ltr" class="gmail_attr">On Mon, Jan 5, 2026 at 3:04 PM S &lt;<a href="mailto:s@x">s@x</a>&gt; wrote:<br></div>` +
			`<blockquote class="gmail_quote">OLD<br><br><blockquote>older</blockquote></blockquote></div>`, "Yes."},
		"Outlook":         {"", "Yes.\n________________________________\nFrom: Support <s@shop.example>\nSent: Monday, January 5, 2026 3:04 PM\nTo: Ada\nSubject: Re: x\n\nOLD", "Yes."},
		"Outlook classic": {"", "Ja.\n\n-----Ursprüngliche Nachricht-----\nVon: Support\nGesendet: Montag, 5. Januar 2026 15:04\nAn: Ada\nBetreff: x\n\nOLD", "Ja."},
		"Outlook French":  {"", "Oui.\n\nDe\u00a0: Support\nEnvoyé\u00a0: lundi 5 janvier 2026 15:04\nÀ\u00a0: Ada\nObjet\u00a0: x\n\nOLD", "Oui."},
		"Outlook HTML": {html, `<div>Yes.</div><div id="appendonsend"></div><hr><div id="divRplyFwdMsg"><font><b>From:</b> S<br><b>Sent:</b> Monday, January 5, 2026 3:04 PM<br>` +
			`<b>To:</b> Ada<br><b>Subject:</b> x</font><div>&nbsp;</div></div><div>OLD</div>`, "Yes."},
		"Apple Mail": {"", "Yes.\n\nSent from my iPhone\n\n> On Jan 5, 2026, at 15:04, Support <s@shop.example> wrote:\n> \n> \ufeffOLD\n", "Yes.\n\nSent from my iPhone"},
		"Apple Mail HTML": {html, `Yes.<br><div dir="ltr"><br><blockquote type="cite">On 5 Jan 2026, at 15:04, S wrote:<br><br></blockquote></div>` +
			`<blockquote type="cite"><div dir="ltr">OLD</div></blockquote>`, "Yes."},
		"Thunderbird below": {"Content-Type: text/plain; format=flowed\n", "Am 05.01.26 um 15:04 schrieb Support:\n> OLD \n> words\n\nJa.", "Ja."},
		"Thunderbird HTML":  {html, `<p>Yes.</p><div class="moz-cite-prefix">On 1/5/26 15:04, S wrote:<br></div><blockquote type="cite"><pre>OLD` + "\nmore</pre></blockquote>", "Yes."},

		"answers between quotes": {"", "On 1/5/26 15:04, S wrote:\n> Size?\nM\n> Color?\nRed", ""},
		"a pasted error":         {"", "It says:\n> error 42", ""},
		"a journey":              {"", "Book this.\nFrom: Paris\nTo: Rome\nDate: 3 May 2026", ""},
		"nothing but a quote":    {"", "On 1/5/26 15:04, S wrote:\n> Size?", ""},
		"a forward":              {"Subject: Fwd: x\n", "See this.\n\nFrom: Bob\nDate: 5 Jan 2026 15:04\nTo: Ada\n\nWhere is it?", ""},
	} {
		_, got := parse("From: ada@a.example\nIn-Reply-To: <1@x>\n" + c.header + "\n" + c.body)
		if c.want == "" && (got.Text != c.body || got.Quoted != "") || c.want != "" && (got.Text != c.want || !strings.Contains(got.Quoted, "OLD")) {
			t.Errorf("%s: %q with the history %q", name, got.Text, got.Quoted)
		}
	}
}

func TestFilesAreFound(t *testing.T) {
	const pdf = "Content-Type: application/pdf\nContent-Disposition: attachment; "
	_, c := parse("From: ada@a.example\n" + multipart("signed", multipart("mixed",
		multipart("alternative", "\ntext", multipart("related", "Content-Type: text/html\n\nrich", "Content-Type: image/png\nContent-ID: <logo>\n\nlogo")),
		pdf+"filename*0*=iso-8859-1'de'Gr%FC;\n filename*1=\"n.pdf\"\nContent-Transfer-Encoding: base64\n\nAAEC",
		pdf+"filename=\"=?utf-8?B?w6QucGRm?=\"\n\n1",
		pdf+"filename=my order.pdf; size=1\n\n2",
		pdf+"filename*=UTF-8''..%2F%E2%82%AC\n\n3",
		"Content-Type: text/plain; charset=latin1; name=\"a;\\\"b\\\".txt\"\n\n\xe9",
		"Content-Type: message/rfc822\n\nFrom: bob@b.example\n\ninner",
	), "Content-Type: application/pgp-signature\n\nsignature"))
	want := email.Content{Text: "text", Files: []email.Enclosure{
		{Name: "Grün.pdf", Type: "application/pdf", Data: []byte{0, 1, 2}},
		{Name: "ä.pdf", Type: "application/pdf", Data: []byte("1")},
		{Name: "my order.pdf", Type: "application/pdf", Data: []byte("2")},
		{Name: "../€", Type: "application/pdf", Data: []byte("3")},
		{Name: `a;"b".txt`, Type: "text/plain", Charset: "latin1", Data: []byte("\xe9")},
		{Name: "message.eml", Type: "message/rfc822", Data: []byte("From: bob@b.example\nContent-Type: text/plain; charset=utf-8\n\ninner")},
		{Type: "image/png", Data: []byte("logo"), Embedded: true},
	}}
	if diff := cmp.Diff(want, c, cmpopts.IgnoreUnexported(email.Enclosure{})); diff != "" {
		t.Error(diff)
	}
}

func TestSenders(t *testing.T) {
	for field, want := range map[string][2]string{
		"Ada@A.example": {"ada@a.example", ""},
		"=?iso-8859-2?Q?=A3ukasz?= <l@a.example>":                       {"l@a.example", "Łukasz"},
		"\"=?utf-8?Q?Zo=C3=AB?=\" <z@a.example>":                        {"z@a.example", "Zoë"},
		"Lovelace, Ada <ada@a.example>":                                 {"ada@a.example", "Lovelace, Ada"},
		"J\xf6rg <j@a.example>":                                         {"j@a.example", "J\ufffdrg"},
		"\"boss@shop.example\" <eve@e.example>":                         {"eve@e.example", "boss@shop.example"},
		"=?utf-8?Q?a=0D=0Areply-to=3A_x?= <eve@e.example>":              {"eve@e.example", "a reply-to: x"},
		"\u212aim@a.example":                                            {"\u212aim@a.example", ""},
		"eve@e.example\nReply-To: ada@a.example\nSender: ada@a.example": {"eve@e.example", ""},
		"ada@a.example, eve@e.example":                                  {},
		"ada@a.example <eve@e.example>":                                 {},
		"ada@a.example\nFrom: eve@e.example":                            {},
		"\"a> NOTIFY=NEVER <b\"@e.example":                              {},
		"Ada <ada@a.example NOTIFY=NEVER>":                              {},
		"ada":                                                           {},
		strings.Repeat("a", 300) + "@a.example":                         {},
	} {
		if h, _ := parse("From: " + field + "\n\n"); h.From != want[0] || h.Name != want[1] {
			t.Errorf("%q is %q, %q; want %q", field, h.From, h.Name, want)
		}
	}
}

func TestAutomaticMailIsRecognized(t *testing.T) {
	const ada = "From: ada@a.example\n"
	for header, want := range map[string]string{
		ada + "Auto-Submitted: No (a person)\nPrecedence: first-class\nReturn-Path: <ada@a.example>": "",
		ada + "X-Auto-Response-Suppress: DR, RN, NRN, OOF, AutoReply":                                "", // Exchange, for a person's mail to a group
		"From: bruno.reply@a.example": "",
		ada + "Return-Path: <>":       "bounce",
		ada + "Content-Type: multipart/report; report-type=delivery-status": "bounce",
		"From: MAILER-DAEMON@a.example":                                     "bounce",
		ada + "List-Id: <news.a.example>":                                   "list",
		ada + "List-Unsubscribe: <mailto:x@a.example>":                      "list",
		ada + "auto-submitted: auto-replied; owner-email=\"a\"":             "automatic",
		ada + "Precedence: Bulk":                                            "automatic",
		ada + "X-Autoreply: yes":                                            "automatic",
		ada + "X-Auto-Response-Suppress: All":                               "automatic",
		"From: billing-no-reply@a.example":                                  "automatic",
		ada + "Message-ID: <" + strings.Repeat("a", 24) + "." + strings.Repeat("b", 24) + ".tenure@x>": "automatic",
	} {
		if h, _ := parse(header + "\n\n"); h.Automatic != want {
			t.Errorf("%q is %q, want %q", header, h.Automatic, want)
		}
	}
}

func TestVerdicts(t *testing.T) {
	for field, want := range map[string]string{
		"mx.google.com;\n dkim=pass header.i=@a.example;\n spf=pass (google.com: a; b) smtp.mailfrom=ada@a.example;\n dmarc=pass (p=NONE) header.from=a.example": `{"server":"mx.google.com","spf":"pass","dkim":"pass","dmarc":"pass"}`,
		"spf=softfail (sender IP is 192.0.2.1) smtp.mailfrom=a.example; dkim=none (not signed) header.d=none;dmarc=fail action=none header.from=a.example;":      `{"spf":"softfail","dkim":"none","dmarc":"fail"}`,
		"mx 1; dmarc=fail\nAuthentication-Results: mx; dmarc=pass; spf=pass":                                                                                     `{"server":"mx","dmarc":"fail"}`,
		`mx; spf=none (x; dmarc=pass ) smtp.mailfrom="; dmarc=pass "@e.example`:                                                                                  `{"server":"mx","spf":"none"}`,
		"mx; spf=none smtp.helo=x; dmarc=pass ; dmarc=fail; dmarc=pass":                                                                                          `{"server":"mx","spf":"none","dmarc":"fail"}`,
		"mx; dmarc=pass header.from=xample":                               `{"server":"mx"}`,
		"mx; x-dmarc=pass; dkim=pass-not; spf=" + strings.Repeat("a", 17): `{"server":"mx"}`,
		strings.Repeat("a", 254) + "; spf=none":                           `{"spf":"none"}`,
		"mx; dmarc=pass header.from=e.example":                            `{"server":"mx"}`,
		"":                                                                `null`,
	} {
		data := string(mailOf("Authentication-Results: " + field + "\nFrom: ada@a.example\n\nHi").Data)
		if !strings.Contains(data, `"authentication":`+want+`,"caution":"Anybody`) {
			t.Errorf("%q: %s", field, data)
		}
	}
}

func TestThreadsAndIDsBelongToTheirSender(t *testing.T) {
	first := mailOf("From: ada@a.example\nMessage-ID: <1@a>\n\nHi")
	for _, c := range []struct {
		header               string
		sameID, conversation bool
	}{
		{"From: Ada <ADA@a.example>\nMessage-Id:\n <1@a> (again)", true, true},
		{"From: ada@a.example\nMessage-ID: <3@a>\nReferences: <1@a>,\n <2@shop>\nIn-Reply-To: <2@shop>", false, true},
		{"From: ada@a.example\nIn-Reply-To: your mail <1@a>", false, true},
		{"From: ada@a.example\nMessage-ID: <2@a>", false, false},
		{"From: eve@e.example\nMessage-ID: <1@a>", false, false},
		{"From: eve@e.example\nMessage-ID: <2@e>\nReferences: <1@a>\nReply-To: ada@a.example", false, false},
	} {
		if m := mailOf(c.header + "\n\nHi"); (m.ID == first.ID) != c.sameID || (m.Conversation == first.Conversation) != c.conversation {
			t.Errorf("%q is %s in %s, and the first %s in %s", c.header, m.ID, m.Conversation, first.ID, first.Conversation)
		}
	}
	if a, b := mailOf("From: ada@a.example\n\none"), mailOf("From: ada@a.example\n\ntwo"); a.ID == b.ID || a.Conversation == b.Conversation {
		t.Errorf("two messages without a Message-ID are both %s in %s", a.ID, a.Conversation)
	}
}

// Keys are stored, and a reader takes them from the beginning of a message.
func TestAHeadingIgnoresTheRestOfTheBody(t *testing.T) {
	beginning := "From: ada@a.example\nSubject: \xa3\xf3d\xbc\n\n" + strings.Repeat("a", 4<<10)
	want, _ := parse(beginning)
	if h, _ := parse(beginning + " charset=iso-8859-2"); h.Key != want.Key || h.Subject != want.Subject {
		t.Errorf("the whole message is %s about %q, and its beginning %s about %q", h.Key, h.Subject, want.Key, want.Subject)
	}
	if h, _ := parse("Content-Type: text/plain; charset=iso-8859-2\n" + beginning); h.Key != want.Key {
		t.Errorf("with a charset it is %s about %q, want %s", h.Key, h.Subject, want.Key)
	}
}

func TestContentPastALimit(t *testing.T) {
	deep := "\ntext"
	for i := range 20 {
		deep = multipart(fmt.Sprint("x", i), deep)
	}
	for name, c := range map[string]struct {
		message  string
		tooLarge bool
	}{
		"the longest text": {"\n" + strings.Repeat(`"`, 256<<10), false},
		"a longer one":     {"\n" + strings.Repeat("a", 256<<10+1), true},
		"a long history":   {"Subject: Re: x\n\nYes\nOn 1/5/26 15:04, S wrote:\n" + strings.Repeat("> old\n", 60<<10), false},
		"much markup":      {"Content-Type: text/html\n\n" + strings.Repeat("<b>", 2<<20), true},
		"deep quotes":      {"Content-Type: text/html\n\n" + strings.Repeat("<blockquote>a", 10_000), false},
		"deep parts":       {deep, true},
		"many parts":       {multipart("mixed", make([]string, 600)...), true},
	} {
		if _, got := parse("From: ada@a.example\n" + c.message); got.TooLarge != c.tooLarge {
			t.Errorf("%s: too large is %t", name, got.TooLarge)
		}
		checkMail(t, "From: ada@a.example\n"+c.message)
	}
}

// checkMail checks that a message which would be accepted becomes mail that the broker takes, and can be answered.
func checkMail(t *testing.T, message string) {
	t.Helper()
	h, c := parse(message)
	if h.From == "" || c.TooLarge {
		return
	}
	m := email.MailOf("support", h, c)
	subjects, _ := events.NewSubjects("crewlet")
	if _, err := events.EncodeMail(subjects, m, "1"); err != nil || !json.Valid(m.Data) || !utf8.ValidString(c.Text+c.Quoted) {
		t.Fatalf("%v: %.500s", err, m.Data)
	}
	checkReply(t, h, m.Baggage.ReplyTo)
}

func FuzzMessage(f *testing.F) {
	f.Add("From: =?utf-8?Q?a=0D=0A?= <a@b>\nSubject: =?utf-8?Q?x=0ABcc:_e@e?=\nMessage-ID: <1@a>\nReferences: <0@a>\n\nHi\nOn 1/5/26 15:04, S wrote:\n> a")
	f.Add("From: a@b\nAuthentication-Results: m; dmarc=pass (\\\nSubject: " + strings.Repeat("é ", 400) + "\n" +
		multipart("mixed", "Content-Type: text/html; charset=utf-16\n\n<a href=http:><pre>\n</a>", "Content-Type: a/b; name*0*=''%4\nContent-Transfer-Encoding: base64\n\nA="))
	f.Add("From: " + strings.Repeat("a", 230) + "@b\nMessage-ID: <" + strings.Repeat("1", 200) + ">\nIn-Reply-To: <" + strings.Repeat("0", 200) + ">\nContent-Type: text/plain; format=flowed\n\n> \n")
	f.Fuzz(checkMail)
}

// TestSamples reads the messages under the directory TENURE_MIME_SAMPLES, such as CPython's test_email/data.
func TestSamples(t *testing.T) {
	dir := os.Getenv("TENURE_MIME_SAMPLES")
	if dir == "" {
		t.Skip("TENURE_MIME_SAMPLES is not set")
	}
	filepath.WalkDir(dir, func(path string, _ fs.DirEntry, _ error) error {
		if raw, err := os.ReadFile(path); err == nil {
			h, c := parse(string(raw))
			var names []string
			for _, f := range c.Files {
				names = append(names, fmt.Sprintf("%s %s %d", f.Name, f.Type, len(f.Data)))
			}
			t.Logf("%s: %s %q %s files=%q quoted=%d text=%.100q", filepath.Base(path), h.From, h.Subject, h.Automatic, names, len(c.Quoted), c.Text)
			checkMail(t, string(raw))
		}
		return nil
	})
}
