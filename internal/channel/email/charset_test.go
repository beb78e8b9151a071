package email_test

import (
	"strings"
	"testing"
	"unicode/utf8"

	"golang.org/x/text/encoding/htmlindex"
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

// The texts are too short to be guessed.
func TestOtherNamesOfCharsets(t *testing.T) {
	for _, c := range [][3]string{
		{"cp932", "\x90\xbf\x8b\x81", "請求"}, {"Windows-932", "\x90\xbf", "請"}, {"eucJP", "\xc0\xc1", "請"},
		{"MS936", "\xc6\xb1", "票"}, {"cp950", "\xb2\xbc", "票"}, {"x-windows-949", "\xc7\xa5", "표"},
		{"win-1251", "\xdf", "Я"}, {"ISO8859_2", "\xa3", "Ł"}, {"cp850", "\x81", "ü"}, {"cp874", "\xa1", "ก"},
		{"hz-gb-2312", "~{F1~}", "票"}, {"unicode-1-1-utf-7", "Gr+APwA3w-e 1 +- 1", "Grüße 1 + 1"},
		{"utf-16le", "\xe4\xb8\xad\x00", "룤\u00ad"}, {"us-ascii", "\xff\xfeH\x00", "H"}, {"utf-16le", "\xc3\xa9\xc3\xa9\xc3\xa9\xc3\xa9\xc3\xa9", strings.Repeat("\ua9c3", 5)}, {"gbk", "\xc4\xa3", "模"}, // some are valid UTF-8
	} {
		if got := textWithLabel(c[1], c[0]); got != c[2] {
			t.Errorf("%s: %q, want %q", c[0], got, c[2])
		}
	}
}

func TestAMissingOrWrongLabel(t *testing.T) {
	for text, charsets := range map[string][]string{
		"注文した商品がまだ届いていません。":                                         {"iso-2022-jp", "shift_jis", "euc-jp", "utf-8"},
		"你好，我的订单什么时候发货？":                                            {"gbk", "utf-8"},
		"您好，我的訂單什麼時候出貨？":                                            {"big5"},
		"주문한 상품이 아직 도착하지 않았습니다.":                                    {"euc-kr"},
		"Добрый день! Где мой заказ номер 17?":                      {"windows-1251", "koi8-r", "utf-8"},
		"Πού είναι η παραγγελία μου;":                               {"windows-1253"},
		"L’affiche créée a été agréée « déjà » à l’été.":            {"windows-1252", "utf-8"},
		"Accents: à è í ò":                                          {"windows-1252"},
		"Где заказ? https://shop.example/orders/17?from=newsletter": {"koi8-r"},
		"Faltan áéíóú, y también áéíóú en la página":                {"windows-1252"},
		"Mancano àèìòù":                                     {"windows-1252"},
		"¡¡¡Hola!!!":                                        {"windows-1252"},
		"C'est créé… déjà, hôtel, mère":                     {"windows-1252"},
		"iPhoneのケースがまだ届きません":                                {"shift_jis"},
		"Hyvää päivää, informação, Größe: ääö für 5 € mehr": {"windows-1252"},
	} {
		for _, charset := range charsets {
			for _, label := range []string{"", "us-ascii", "iso-8859-1", "utf-8", "x-unknown"} {
				if got := textWithLabel(inCharset(t, text, charset), label); got != text {
					t.Errorf("%s as %q: %q, want %q", charset, label, got, text)
				}
			}
			if h, _ := parse("Subject: " + inCharset(t, text, charset) + "\n\n"); h.Subject != text {
				t.Errorf("a subject in %s: %q, want %q", charset, h.Subject, text)
			}
		}
	}
	if got := textWithLabel("Then \xa1\xbf\xa1\xbf\xa1\xbf\xa1\xbf\xa1\xbf\xe9 what", ""); got != "Then ¡¿¡¿¡¿¡¿¡¿é what" {
		t.Errorf("a row of signs is read as %q", got)
	}
	if got := textWithLabel("Größe M\nGesch\xe4ftsf\xfchrer", "utf-8"); got != "Größe M\nGeschäftsführer" {
		t.Errorf("UTF-8 with a footer in Latin-1 is read as %q", got)
	}
	const twoLanguages = "Где заказ?\nSent from my old phone"
	if got := textWithLabel(inCharset(t, twoLanguages, "koi8-r"), ""); got != twoLanguages {
		t.Errorf("Russian above English is read as %q", got)
	}
	const japanese = "注文した商品がまだ届いていません。"
	for _, c := range [][3]string{
		{japanese, "shift_jis", "iso-2022-jp"}, {"Grüße", "utf-8", "us-ascii"}, {japanese, "utf-8", "shift_jis"}, {"Grüße", "utf-8", "koi8-r"},
		{"Grüße", "utf-8", "iso-2022-jp"}, {"Größere Übergrößen", "utf-8", "gbk"}, {"שלום, איפה ההזמנה", "windows-1255", "windows-1255"},
	} {
		if got := textWithLabel(inCharset(t, c[0], c[1]), c[2]); got != c[0] {
			t.Errorf("%s as %s: %q, want %q", c[1], c[2], got, c[0])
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

func TestRawFieldsHaveTheCharsetOfTheBody(t *testing.T) {
	const latin2 = "Content-Type: text/plain; charset=ISO-8859-2\n\nx"
	for _, c := range [][3]string{
		{"Zażółć", "iso-8859-2", latin2},
		{"Zażółć", "iso-8859-2", within("mixed", latin2)},
		{"Zażółć", "utf-8", latin2},
		{"Grün", "utf-8", "Content-Type: text/plain; charset=gbk\n\n"},
		{"Grün", "windows-1252", "Content-Type: text/plain; charset=utf-16\n\n"},
		{"Grüßen", "windows-1252", "Content-Type: text/plain; charset=iso-2022-jp\n\n"},
	} {
		raw := inCharset(t, c[0], c[1])
		message := "From: " + raw + " <ada@a.example>\nSubject: " + raw + "\n" + c[2]
		if h, _ := parse(message); h.Subject != c[0] || h.Name != c[0] {
			t.Errorf("%q has the subject %q and the name %q", message, h.Subject, h.Name)
		}
		if file := lastFile(t, forward(message)); !strings.Contains(file, "Subject: "+c[0]) {
			t.Errorf("%q is forwarded as %q", message, file)
		}
	}
}

func TestAGuessNeedsEvidenceInTheBeginning(t *testing.T) {
	russian := strings.Repeat("Добрый день! Где мой заказ?\n", 80)
	if got := textWithLabel(inCharset(t, russian, "koi8-r")+strings.Repeat("\xe9 ", 4000), ""); !strings.HasPrefix(got, russian) {
		t.Errorf("the end of a text makes its beginning %.50q", got)
	}
	thai := inCharset(t, "สวัสดีครับ ผมยังไม่ได้รับสินค้าที่สั่งไว้เมื่อสัปดาห์ที่แล้ว", "windows-874")
	if got := textWithLabel(thai, ""); inCharset(t, got, "windows-1252") != thai {
		t.Errorf("a language that is not guessed is read as %q", got)
	}
}

func TestTheCharsetOfAnAddressIsNotGuessed(t *testing.T) {
	address := inCharset(t, "иван.петров@a.example", "windows-1251")
	m := mailOf("From: " + address + "\nCc: " + address + "\nContent-Type: text/plain; charset=windows-1251\n\n")
	if strings.Count(string(m.Data), "èâàí.ïåòðîâ@a.example") != 2 {
		t.Errorf("the agent reads %s", m.Data)
	}
}
