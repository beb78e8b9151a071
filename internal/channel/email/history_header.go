package email

import (
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Outlook and others repeat the header of the earlier message in the sender's language.

// A label is the meaning of a field's name in such a header.
type label int

const (
	labelOther label = iota
	labelFrom
	labelTo
	labelDate
	labelSent
	labelSubject
)

var labels = func() map[string]label {
	m := map[string]label{}
	for l, names := range map[label]string{
		labelFrom: "from|von|de|da|van|från|fra|frá|od|от|от кого|від|lähettäjä|saatja|feladó|de la|kimden|gönderen|από|מאת|من|dari|từ|จาก|" +
			"差出人|送信者|发件人|寄件者|寄件人|보낸 사람|보낸사람",
		labelTo:   "to|cc|reply-to|an|à|a|para|aan|till|til|do|komu|кому|vastaanottaja|kime|宛先|收件人|收件者|받는 사람",
		labelDate: "date|datum|data|fecha|dato|дата|päiväys|tarih|日付|日時|日期|时间|날짜",
		labelSent: "sent|gesendet|envoyé|envoyé le|enviado|enviado el|enviada|enviada em|enviado em|inviato|verzonden|skickat|sendt|wysłano|wysłane|" +
			"odesláno|odoslané|отправлено|надіслано|lähetetty|elküldve|trimis|gönderildi|στάλθηκε|נשלח|送信日時|发送时间|寄件日期|傳送時間|보낸 날짜",
		labelSubject: "subject|betreff|objet|sujet|asunto|assunto|oggetto|onderwerp|ämne|emne|efni|temat|předmět|predmet|тема|aihe|teema|tárgy|subiect|" +
			"konu|θέμα|נושא|الموضوع|subjek|chủ đề|เรื่อง|件名|主题|主旨|제목",
	} {
		for name := range strings.SplitSeq(names, "|") {
			m[name] = l
		}
	}
	return m
}()

// labelOf reports whether a line looks like a field, and which.
func labelOf(line string) (_ label, isField bool) {
	i := strings.IndexAny(line, ":：")
	if i <= 0 {
		return labelOther, false
	}
	return labels[strings.ToLower(strings.Trim(line[:i], "* "))], true
}

var (
	rulePattern  = lazy.Regexp(`^(_{8,}|-{3,}[\pL ]*-{3,})$`)
	originalRule = lazy.Regexp(`(?i)^\*?-{2,} ?(original message|reply message|ursprüngliche nachricht|original-?nachricht|message d.origine|message original|` +
		`mensaje original|mensagem original|messaggio originale|oorspronkelijk bericht|ursprungligt meddelande|originalmeddelande|oprindelig meddelelse|` +
		`opprinnelig melding|alkuperäinen viesti|oryginalna wiadomość|wiadomość oryginalna|původní zpráva|исходное сообщение|原始邮件|原始郵件|元のメッセージ|원본 메시지) ?-{2,}\*?$`)
)

// copiedHeader returns the number of lines of the header that begins the lines, with the rule above it, or 0.
// Its fields may come in any order.
func copiedHeader(lines []string) int {
	start := 0
	if rulePattern.MatchString(lines[0]) {
		start = skipEmpty(lines, 1)
	}
	found, end := copiedFields(lines[start:])
	signs := 0
	for _, sign := range []bool{
		strings.HasPrefix(lines[0], "_") || originalRule.MatchString(lines[0]), // people type dashes too
		found[labelSent] != "", found[labelSubject] != "", someAddress.MatchString(found[labelFrom]),
		slices.ContainsFunc(strings.Split(found[labelSent]+found[labelDate]+found[labelOther], "\n"), hasDateAndTime),
	} {
		if sign {
			signs++
		}
	}
	switch {
	case found[labelFrom] != "" && len(found) >= 3 && signs >= 2: // a customer's journey or gift card has one sign at most
		return start + end
	case originalRule.MatchString(lines[0]):
		return 1
	}
	return 0
}

// copiedFields returns the fields that begin the lines, and where they end. The first must have a known name that does
// not come again. Otherwise it is the sender's last line, such as "Size: M".
func copiedFields(lines []string) (found map[label]string, end int) {
	found = map[label]string{}
	first := labelOther
	for i, line := range lines[:min(len(lines), 12)] {
		l, isField := labelOf(line)
		switch {
		case i == 0 && l == labelOther:
			return nil, 0
		case i == 0:
			first = l
		case line == "" && (len(found) >= 3 || first != labelFrom): // some clients put an empty line after each field
			return found, end
		case l == first:
			return nil, 0
		}
		if isField {
			found[l] += line + "\n"
			end = i + 1
		}
	}
	return found, end
}
