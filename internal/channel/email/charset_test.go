package email_test

import (
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/text/encoding/htmlindex"

	"github.com/seat-tenure/tenure/internal/channel/email"
)

func inCharset(t *testing.T, text, charset string) string {
	t.Helper()
	enc, err := htmlindex.Get(charset)
	if err == nil {
		text, err = enc.NewEncoder().String(text)
	}
	if err != nil {
		t.Fatal(err)
	}
	return text
}

func textWithLabel(body, label string) string {
	_, c := parse("Content-Type: text/plain; charset=\"" + label + "\"\n\n" + body)
	return c.Text
}

func TestOtherNamesOfCharsets(t *testing.T) {
	for _, c := range [][3]string{
		{"cp932", "\x90\xbf\x8b\x81", "請求"}, {"Windows-932", "\x90\xbf", "請"}, {"eucJP", "\xc0\xc1", "請"},
		{"MS936", "\xc6\xb1", "票"}, {"cp950", "\xb2\xbc", "票"}, {"x-windows-949", "\xc7\xa5", "표"},
		{"win-1251", "\xdf", "Я"}, {"ISO8859_2", "\xa3", "Ł"}, {"cp850", "\x81", "ü"}, {"cp874", "\xa1", "ก"},
		{"hz-gb-2312", "~{F1~}", "票"},
		{"utf-16le", "\xe4\xb8\xad\x00", "룤\u00ad"}, {"us-ascii", "\xff\xfeH\x00", "H"}, {"utf-16le", "\xc3\xa9\xc3\xa9\xc3\xa9\xc3\xa9\xc3\xa9", strings.Repeat("\ua9c3", 5)}, {"gbk", "\xc4\xa3", "模"}, // some are valid UTF-8
	} {
		if got := textWithLabel(c[1], c[0]); got != c[2] {
			t.Errorf("%s: %q, want %q", c[0], got, c[2])
		}
	}
}

func TestTextWithoutAUsableLabelIsUTF8(t *testing.T) {
	for _, label := range []string{"", "us-ascii", "ANSI_X3.4-1968", "utf-8", "x-unknown"} {
		for body, want := range map[string]string{
			"Grüße, 注文":                      "Grüße, 注文",
			"Größe M\nGesch\xe4ftsf\xfchrer": "Größe M\nGesch\ufffdftsf\ufffdhrer",
		} {
			if got := textWithLabel(body, label); got != want {
				t.Errorf("%q as %q: %q, want %q", body, label, got, want)
			}
		}
	}
}

func TestALabelIsHonoured(t *testing.T) {
	for text, charsets := range map[string][]string{
		"注文した商品がまだ届いていません。":                              {"iso-2022-jp", "shift_jis", "euc-jp", "utf-16be"},
		"你好，我的订单什么时候发货？":                                 {"gbk"},
		"您好，我的訂單什麼時候出貨？":                                 {"big5"},
		"주문한 상품이 아직 도착하지 않았습니다.":                         {"euc-kr"},
		"Добрый день! Где мой заказ номер 17?":           {"windows-1251", "koi8-r"},
		"Πού είναι η παραγγελία μου;":                    {"windows-1253"},
		"שלום, איפה ההזמנה":                              {"windows-1255"},
		"L’affiche créée a été agréée « déjà » à l’été.": {"windows-1252", "iso-8859-1"},
	} {
		for _, charset := range charsets {
			if got := textWithLabel(inCharset(t, text, charset), charset); got != text {
				t.Errorf("%s: %q, want %q", charset, got, text)
			}
		}
	}
}

func TestFlawedEncodedWords(t *testing.T) {
	for field, want := range map[string]string{
		"=?utf-8?B?R3LDvG4==?=":                                         "Grün",
		"=?utf-8?b?R3LDvG4?= tea":                                       "Grün tea",
		"=?utf-8?B?R3LD\n vG4=?=":                                       "Grün",
		"=?utf-8?B?R3LD?=\n =?UTF-8?B?vG4=?=":                           "Grün",
		"=?utf-8?B?R3LDvG4":                                             "Grün",
		"Re:=?utf-8*de?Q?Gr=c3=bcn?_a = b=?=":                           "Re:Grün? a = b=",
		"=?iso-8859-1?Q?=80?= =?koi8-r?Q?=F1?=":                         "€Я",
		"=?utf-8?Q?a?= and =?utf-8?Q?b?=":                               "a and b",
		"=?cp932?B?kL8=?=":                                              "請",
		"=?iso-2022-jp?B?GyRCRnwbKEI=?= =?iso-2022-jp?B?GyRCS1wbKEI=?=": "日本",
		"Is 1+1=? or =?x?y?z?=":                                         "Is 1+1=? or =?x?y?z?=",
	} {
		if h, _ := parse("Subject: " + field + "\n\n"); h.Subject != want {
			t.Errorf("%q is %q, want %q", field, h.Subject, want)
		}
	}
	if h, _ := parse("From: =?utf-8?B?Wm/Dqw?= <z@a.example>\n\n"); h.Name != "Zoë" || h.From != "z@a.example" {
		t.Errorf("the sender is %q, %q", h.Name, h.From)
	}
}

func FuzzCharsets(f *testing.F) {
	f.Add("=?utf-7?B?K0FQ?= =?x?Q?=82=a0=82=a2=", "cp932")
	f.Add("\x1b$B\x82\xa0\x82\xa2+AP", "utf-7")
	f.Fuzz(func(t *testing.T, text, label string) {
		h, c := parse("Subject: " + text + "\nContent-Type: text/plain; charset=" + label + "\n\n" + text)
		if !utf8.ValidString(h.Subject) || !utf8.ValidString(c.Text) {
			t.Errorf("%q, %q", h.Subject, c.Text)
		}
	})
}

func TestRawFieldsAreUTF8(t *testing.T) {
	for raw, want := range map[string]string{"Grün": "Grün", "Gr\xfcn": "Gr\ufffdn", "\xff\xfeab": "\ufffdab"} {
		message := "From: " + raw + " <ada@a.example>\nSubject: " + raw + "\nContent-Type: text/plain; charset=ISO-8859-2\n\nx"
		if h, _ := parse(message); h.Subject != want || h.Name != want || h.From != "ada@a.example" {
			t.Errorf("%q has the subject %q and is from %q, %q", message, h.Subject, h.Name, h.From)
		}
		if file := lastFile(t, forward(message)); !strings.Contains(file, "Subject: "+want) {
			t.Errorf("%q is forwarded as %q", message, file)
		}
	}
}

// With a replacement for the byte, jörg and järg would be one customer.
func TestAnAddressThatIsNotUTF8IsNoSender(t *testing.T) {
	for from, want := range map[string]string{
		"j\xf6rg@a.example":            "",
		"<j\xe4rg@a.example>":          "",
		"J\xf6rg <joerg@a.example>":    "joerg@a.example",
		"Jörg <j\xc3\xb6rg@a.example>": "jörg@a.example",
	} {
		if got := email.ParseHeading([]byte("From: " + from + "\n\nHi")).From; got != want {
			t.Errorf("%q is the sender %q, want %q", from, got, want)
		}
	}
}

func TestAnAttachmentKeepsItsCharset(t *testing.T) {
	raw := []byte("From: a@a.example\nContent-Type: text/csv; charset=windows-1252; name=a.csv\n\nf\xfcr")
	files := email.ParseContent(email.ParseHeading(raw), raw).Files
	if len(files) != 1 || files[0].Charset != "windows-1252" || string(files[0].Data) != "f\xfcr" {
		t.Errorf("got %+v", files)
	}
}
