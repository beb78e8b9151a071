package email_test

import (
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

const (
	outlookHeader = "From: Shop <s@shop.example>\nSent: 5 January 2026 15:04\nTo: Ada\nSubject: Paper\n\n"
	gmailLine     = "On Mon, Jan 5, 2026 at 3:04 PM Shop <s@shop.example> wrote:\n"
)

func reply(body string) (text, quoted string) {
	_, c := parse("In-Reply-To: <1@x>\n\n" + body)
	return c.Text, c.Quoted
}

var histories = map[string]string{
	"the date first":             "Date: Mon, 5 Jan 2026 15:04:00 +0100\nSubject: Paper\nFrom: s@shop.example\nTo: Ada\n\nOLD",
	"marks of direction":         "From: Shop\nSent: \u200eJanuary\u200e \u200e5\u200e \u200e2026 \u200e15\u200e:\u200e04\nTo: Ada\n\nOLD",
	"a header without time":      "*From:* s@shop.example\n*To:* Ada\n*Subject:* Paper\n\nOLD",
	"a header with gaps":         "From: Shop\n\nSent: 5 January 2026 15:04\n\nTo: Ada\n\nOLD",
	"a header under a rule":      "________________\n\nFrom: Shop\nDate: 5 January 2026 15:04\nTo: Ada\n\nOLD",
	"a header under a title":     "-----Original Message-----\nFrom: Shop\nTo: Ada\nSubject: Paper\n\n> OLD",
	"a header over a quote":      outlookHeader + "> OLD",
	"a quoted header with a gap": "> From: Shop\n>\n> Sent: 5 January 2026 15:04\n>\n> To: Ada\n>\n> OLD",
	"a quoted header":            "> Subject: Paper\n> From: s@shop.example\n> To: Ada\n>\n> OLD",
	"only a rule":                "-------- Original Message --------\nOLD",
	"no quote marks":             gmailLine + "\nOLD\n\n" + gmailLine + "> older",
	"no marks or address":        "On 5 Jan 2026, at 15:04, Shop wrote:\nOLD",
	"no marks or verb":           "05.01.2026, 15:04, Shop <s@shop.example>:\nOLD",
	"all indented":               gmailLine + "    OLD\n\n  more",
	"between dashes":             "---- On Mon, 05 Jan 2026 15:04:00 +0100 Shop <s@shop.example> wrote ----\n\nOLD",
	"no date":                    "Shop <s@shop.example> schrieb:\n> OLD",
	"no marks or date":           "Shop <s@shop.example> wrote:\n\nOLD",
	"no time or capital":         "El lunes, 5 de enero de 2026, tienda escribió:\n> OLD",
	"an address alone in a line": "Le 5 janv. 2026 15:04, Shop\n<s@shop.example>\na écrit :\n> OLD",
	"a header over an indent":    outlookHeader + "    OLD\nmore",
	"a name in lower case":       "shop via Print Forum <s@shop.example> wrote:\n> OLD",
	"a bare address":             "---- On Mon, 05 Jan 2026 15:04:00 +0100 s@shop.example wrote ----\nOLD",
	"you wrote":                  "At 1/5/2026 03:04 PM, you wrote:\n>OLD",
	"no marks or time":           "On Monday, January 5, 2026, Shop <s@shop.example> wrote:\nOLD",
	"only a name":                "Print Shop writes:\n> OLD",
	"no colon":                   "2026/1/5 Shop <s@shop.example>\n\n| OLD",
	"wrapped before >":           "Am 05.01.2026 15:04 schrieb \"The Shop\" <s@shop.example\n>:\n\n> OLD",
	"wrapped in the date":        "The Print Shop <s@shop.example> schrieb am Mo., 5.\nJan. 2026 um 15:04 Uhr:\n> OLD",
	"wrapped in the name":        "On Mon, Jan 5, 2026 at 3:04 PM The Little Print\nShop <s@shop.example> wrote:\n> OLD",
	"wrapped after a short":      "2026-01-05 15:04 Shop <\ns@shop.example>:\n> OLD",
	"wrapped without a time":     "On Monday, January 5, 2026, Shop <\ns@shop.example> wrote:\n> OLD",
	"no time or verb":            "05.01.2026, Shop <s@shop.example>:\n> OLD",
	"only a time":                "At 15:04, shop wrote:\n> OLD",
	"a < in the name":            "On 5 Jan 2026, Shop <3 wrote:\n> OLD",
	"a < in the quote":           gmailLine + "> OLD <3\n> Sizes:",
	"indented by a tab":          gmailLine + "  OLD\n\tmore",
	"a quoted, wrapped line":     ">\n> On Mon, Jan 5, 2026 at 3:04 PM The Shop <s@shop.example>\n> wrote:\n> OLD",
}

func TestFormsOfHistory(t *testing.T) {
	for name, history := range histories {
		// The sender's last line may touch the history, and look like a part of it.
		for _, own := range []string{"Matte.\n", "Matte.", "Size: M", "ada@a.example", "5.1.2026 15:00", "Please bring it on 7 January 2026 at 10:30 to my door."} {
			if text, quoted := reply(own + "\n" + history); text != strings.TrimSpace(own) || !strings.Contains(quoted, "OLD") {
				t.Errorf("%s: %q with the history %q", name, text, quoted)
			}
		}
	}
}

func TestHistoryBelowWordsThatDoNotLeadOn(t *testing.T) {
	for _, own := range []string{"Matte.\nRegards,", "I look forward to it --"} {
		if text, quoted := reply(own + "\n\n" + outlookHeader + "OLD"); text != own {
			t.Errorf("%q with the history %q", text, quoted)
		}
	}
}

// These bounds keep a large message from taking long.
func TestPatternsReadOnlySoFar(t *testing.T) {
	if _, quoted := reply(strings.Repeat("a", 10<<10) + " below\n\n" + outlookHeader + "OLD"); quoted == "" {
		t.Error("the end of a long line is read")
	}
	if _, quoted := reply(strings.Repeat("a", 256<<10) + "\n\n" + outlookHeader + "OLD"); quoted != "" {
		t.Error("history is looked for below a text that is too large")
	}
}

func TestTheSendersWordsStayInTheText(t *testing.T) {
	const undated = "Shop <s@shop.example> wrote:\n> Which size?"
	for name, body := range map[string]string{
		"a journey with a time":         "Book this.\nFrom: Paris\nTo: Rome\nDate: 3 May 2026 10:30\n\nMINE",
		"a journey under a title":       "Bitte buchen.\n--- Hinfahrt ---\nVon: Berlin\nNach: Paris\nDatum: 3. Mai 2026, 10.30 Uhr\nMINE",
		"a voucher":                     "One, please.\nFrom: ada@a.example\nTo: bob@b.example\nDate: 3 May 2026\nAmount: 25.00\nMINE",
		"a parcel":                      "Mi paquete.\nDe: Madrid\nPara: Lima\nEnviado: 3 de mayo, 10:30\nMINE",
		"a table below a quote":         "Hello.\n" + gmailLine + "> Sizes?\n\n| S | MINE |\n| M | 20 |",
		"a gift card":                   "Print this.\n\nFrom: Ada\nTo: Bob\nSubject: Happy birthday\n\nMINE",
		"a form":                        "Here.\n\nSubject: Posters\nSent: 3 May, 10:30\nTo: Rome\n\nMINE",
		"two fields":                    "Here.\n\nFrom: ada@a.example\nSent: 3 May, 10:30\n\nMINE",
		"her own date":                  "Yes.\nDate: 7 May, MINE\nFrom: s@shop.example\nDate: 5 Jan 2026 15:04\nSubject: x\n\nOLD",
		"a pasted message":              "I got this:\n\n" + outlookHeader + "Pay now.\n\nMINE",
		"her own attribution":           "Hello.\nOn 3 May 2026 at 10:30 your colleague wrote:\n\nWe refund.\n\nMINE",
		"her own earlier words":         "Hello.\nOn 3 May 2026 at 10:30 I wrote to s@shop.example:\n\nMINE",
		"an error with a date":          "Hello.\nMINE on 3 May 2026 at 10:30:\n> error 42",
		"a reproach":                    "Hello.\nMINE, I cannot believe that you wrote:\n> No refund.",
		"a reproach with a date":        "Hello.\nMINE, on 3 May 2026 at 10:30 you wrote:\n> No refund.",
		"a long line with a date":       "Hello.\nMINE and that is not what your colleague on 3 May 2026 wrote:\n> No refund.",
		"joined to the attribution":     "Hello.\nMINE. " + gmailLine + "> Which size?",
		"joined to the address":         "Hello.\nMINE! Shop <s@shop.example> wrote:\n> Which size?",
		"a sentence before the address": "Hello.\nMINE. Shop <s@shop.example> wrote:\n> Which size?",
		"you wrote, without marks":      "Hello.\nOn 3 May 2026 you wrote:\nWe refund.\n\nMINE",
		"no colon":                      "Hello.\nOn 3 May 2026 Shop <s@shop.example> wrote to me\nMINE",
		"a paragraph":                   "Hello.\n3 May 2026" + strings.Repeat(" MINE", 100) + " wrote:\n> No refund.",
		"a date above the attribution":  "Hello.\nMINE: please bring it on 7 January 2026 at 10:30\n" + gmailLine + "> Which size?",
		"a date further above":          "Hello.\n7 January 2026 at 10:30 suits me, MINE, thank you\n" + gmailLine + "> Which size?",
		"a date without a time above":   "Hello.\nMINE: 3 May 2026 would be the best day for it\n" + undated,
		"a verb above":                  "Hello.\nMINE wrote on 3 May 2026 that the parcel had left\n" + undated,
		"an address above":              "Hello.\nMINE <m@a.example> gets the parcel on 3 May 2026\n" + undated,
		"a date three lines above":      "Hello.\n7 May 2026 at 10:30 suits me, MINE, and so\n" + strings.Repeat("does any other day of that week or the next\n", 2) + undated,
		"a date and an address":         "Hello.\n2026/1/5 Shop <s@shop.example>\nMINE",
		"words before them":             "Hello.\nMINE 2026/1/5 Shop <s@shop.example>\n> Size?",
		"words after them":              "Hello.\n2026/1/5 Shop <s@shop.example> MINE\n> Size?",
		"words and a colon after them":  "Hello.\n3 May 2026 <b@b.example> got MINE:\n> Size?",
		"only an address":               "Hello.\nMINE, for Bob <b@b.example>:\n> Size?",
		"brackets without an address":   "Hello.\nMINE of 3 May 2026 <urgent>:\n> Size?",
		"a remark in parentheses":       "Hello.\nOn 3 May 2026 (Sunday) Bob wrote:\nMINE",
		"an address without brackets":   "Hello.\nOn 3 May 2026 s@shop.example wrote:\nMINE",
		"a time without marks":          "Hello.\nAt 10:30 Bob wrote:\nMINE",
		"a quote in the first line":     "> Size:\nMINE",
		"the words of a title":          "Hello.\nI lost the original message --\nMINE",
		"words after a rule":            "Hello.\n--- Paper --- MINE\n" + outlookHeader + "OLD",
		"a title, then answers":         "Thanks.\n-----Original Message-----\nFrom: Shop\nTo: Ada\nSubject: Paper\n\n> Size?\nMINE\n> Paper?\nMatte",
		"fields many lines apart":       "Print this.\n\nFrom: Ada\nTo: Bob\n" + strings.Repeat("MINE\n", 10) + "Sent: 3 May 10:30\nSubject: x",
		"an attribution in a quote":     "Hello.\n> Size?\n> 5 Jan 2026 15:04, Shop <s@shop.example> wrote:\nMINE",
		"an attribution at the end":     "MINE\n" + gmailLine,
		"fields far apart":              "Print this.\n\nFrom: Ada\nTo: Bob\nText: MINE\n\nSent: 3 May 10:30\nSubject: x",
		"a greeting above":              "Hello Shop,\n\n" + gmailLine + "\nWhich size?\n\nMINE",
		"answers pointed to":            "See my answers below.\n\n" + outlookHeader + "Which size? MINE",
		"answers inside the marks":      "Answers in red.\n\n" + gmailLine + "> Which size? MINE",
		"an indented quote":             "Thanks.\n" + gmailLine + "\n    Which size?\n\nMINE",
		"a header, then answers":        "Thanks.\n" + outlookHeader + "> Size?\nMINE\n> Paper?\nMatte",
		"an answer below a quote":       "Thanks.\n" + gmailLine + "> Size?\n\nMINE",
		"a forward in a reply":          "Look.\n\n---------- Forwarded message ---------\n" + outlookHeader + "MINE",
		"Apple's forward":               "Look.\n\nBegin forwarded message:\n\n> From: b@b.example\n> Subject: x\n> To: Ada\n>\n> MINE",
		"a quoted forward":              "Look.\n\n> ---- Forwarded message ----\n> From: b@b.example\n> Subject: x\n> To: Ada\n>\n> MINE",
	} {
		if text, quoted := reply(body); !strings.Contains(text, "MINE") {
			t.Errorf("%s: %q with the history %q", name, text, quoted)
		}
	}
}

func TestALongHistoryKeepsAnEndThatMayBeTheSenders(t *testing.T) {
	for _, lines := range []int{1000, 3000} {
		_, quoted := reply("Hallo!\n\n" + outlookHeader + strings.Repeat("Größe?\n", lines) + "\n-MINE") // its end begins within ß
		if !strings.HasPrefix(quoted, outlookHeader) || !strings.HasSuffix(quoted, "MINE") || len(quoted) > 13<<10 ||
			strings.Contains(quoted, "left out") != (lines == 3000) || !utf8.ValidString(quoted) {
			t.Errorf("of %d lines, %d bytes are left", lines, len(quoted))
		}
	}
	if _, quoted := reply("Yes.\n" + gmailLine + strings.Repeat("> OLD\n", 3000)); !strings.HasSuffix(quoted, "left out]") || len(quoted) > 9<<10 {
		t.Errorf("of a quote, %d bytes are left", len(quoted))
	}
}

func TestAForwardIsNoHistory(t *testing.T) {
	check := func(header string, isReply bool) {
		if _, c := parse(header + "\n\nWhat now?\n\n" + outlookHeader + "OLD"); (c.Quoted != "") != isReply {
			t.Errorf("%q: the history is %q", header, c.Quoted)
		}
	}
	for _, prefix := range []string{"FW:", "VB:", "I:", "VS:", "VL:", "PD:", "Videresend:", "İLT:", "TR :", "ΠΡΘ:", "転送：", "Chuyển tiếp:", "[EXTERNAL] Fwd:", "[Fwd:", "[Fwd: Order]", "Next:", "Fwd: Re:"} {
		check("References: <1@x>\nSubject: "+prefix+" Parcel", false)
	}
	for _, prefix := range []string{"Re:", "SV:", "R:", "RE :", "Re[2]:", "Ответ:", "[#17] Re:", "EXT: AW:", "Re: Fwd:"} {
		check("Subject: "+prefix+" Parcel", true)
	}
	check("References: <1@x>\nSubject: Parcel", true)
	check("References: <1@x>\nSubject: Parcel (fwd)", false)
	check("Subject: Parcel", false)
	check("Subject: Ref: 4711", false)
}

// FuzzHistory checks that each word ends up in the text or in the history.
func FuzzHistory(f *testing.F) {
	for _, history := range histories {
		f.Add("Yes.\n" + history)
	}
	f.Fuzz(func(t *testing.T, body string) {
		body = body[:min(len(body), 2000)] // so that the history is not cut
		_, whole := parse("Subject: Parcel\n\n" + body)
		text, quoted := reply(body)
		got, want := strings.Fields(text+"\n"+quoted), strings.Fields(whole.Text)
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Errorf("%q became %q and %q", whole.Text, text, quoted)
		}
	})
}
