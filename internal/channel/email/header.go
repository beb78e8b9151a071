// Package email connects seats to mailboxes: messages read over IMAP become mail, and replies leave over SMTP.
//
// Anybody can write anything into a message. So parsing never fails and is bounded, and no text of a sender reaches a
// header or a command unless it has been checked or encoded.
//
// The holder stores a message's mail, and then its position in the account, which is fenced by its tenure and can
// only move forwards. A UID alone would not do, because the server may renumber its messages, and the ledger drops
// repeats for only seven days. So the position also has digests of the newest messages, and the time up to which all
// others arrived. A digest of every message would grow without bound. Flags on the server are not fenced, people who
// read along change them, and not every server has keywords.
//
// No erasure reaches the position, so it names no sender. After a restore, messages that the lost fleet may have
// answered are parked without passing through MAIL, where a holder would run them. The reply address carries the
// recipient, the thread and the subject, because a reply may follow a job that has waited for weeks. The reader of
// go-message is not used, because it gives up on malformed fields that real clients and servers write.
package email

import (
	"bytes"
	"cmp"
	"net/mail"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/emersion/go-message/textproto"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

const (
	maxHeader  = 128 << 10 // later fields are ignored
	bodySample = 4 << 10   // how much of its body identifies a message that has no Message-ID
	maxAddress = 240       // with its prefix, it must fit a mail's sender
	maxName    = 200
	maxSubject = 1000
	maxID      = 200
)

// Heading is what the header of a message says.
type Heading struct {
	From      string // in lower case; "" unless the message has exactly one usable sender
	Name      string
	Subject   string
	Key       string // identifies the message, with its sender
	Thread    string // identifies its thread, without the sender
	Automatic string // why no person wrote it; "" if one may have
	Verdict   *Verdict
	Stamped   time.Time // when the last server received it, else its Date; zero if neither is readable

	id, root string // the Message-IDs of the message and of the first in its thread; "" if unusable
	quotes   bool   // it is a reply, and no forward, so its history is not what the sender has to say
	report   bool   // on the delivery of another message, say

	earlier    []string  // the Message-IDs in References, and then in In-Reply-To
	received   time.Time // by the last server; zero if that is unreadable
	dated      time.Time // by its sender; likewise
	recipients recipients
	replyTo    []mail.Address
	form       *form // that wrote for From, as forAccount has found; nil if she wrote herself
}

var idPattern = lazy.Regexp(`<([!-;=?-~]+)>`)

// ParseHeading reads the header of a message. raw needs only the header and the first 4 KiB of the body.
func ParseHeading(raw []byte) Heading {
	fields, body := splitHeader(raw)
	h := Heading{Subject: oneLine(decodeWords(fields.Get("Subject")), maxSubject)}
	h.received, h.dated = stampsOf(fields)
	h.Stamped = cmp.Or(h.received, h.dated)
	h.recipients = recipientsOf(fields)
	h.replyTo, _ = addressesIn(fields, "Reply-To")
	h.From, h.Name = senderOf(fields)
	h.Automatic, h.Verdict = automatic(fields, h.From, h.Subject), verdictOf(fields, h.From)
	h.report = isReport(fields, h.From)

	id := fields.Get("Message-Id")
	if ids := messageIDs(id); len(ids) > 0 {
		id, h.id = ids[0], ids[0]
	}
	h.Key = digest(h.From, id)
	if strings.Trim(id, "<> ") == "" {
		h.Key = digest(h.From, fields.Get("Date"), h.Subject, fields.Get("Received"), string(body[:min(len(body), bodySample)]))
	}

	earlier := messageIDs(fields.Get("References") + fields.Get("In-Reply-To"))
	h.quotes = isReply(h.Subject, len(earlier) > 0)
	h.Thread = h.Key
	if h.root = append(earlier, h.id)[0]; h.root != "" {
		h.Thread = digest(h.root)
	}
	// Our own ids name their thread, for clients that refer only to the message that they answer.
	if i := slices.IndexFunc(earlier, ownID.MatchString); i >= 0 {
		h.Thread = ownID.FindStringSubmatch(earlier[i])[1]
	}
	h.earlier = earlier
	return h
}

// digest has 96 bits, so nobody can find a message that takes another's place.
func digest(parts ...string) string { return events.DigestAll(parts...)[:24] }

func messageIDs(field string) (ids []string) {
	for _, m := range idPattern.FindAllStringSubmatch(field, -1) {
		if len(m[1]) <= maxID {
			ids = append(ids, m[1])
		}
	}
	return ids
}

// cutField splits a line that begins a field. A regular expression would take seconds for the lines of a large message.
func cutField(line []byte) (name, value []byte, ok bool) {
	name, value, ok = bytes.Cut(line, []byte(":"))
	if !ok {
		return nil, nil, false
	}
	name = bytes.TrimRight(name, " \t")
	return name, value, len(name) > 0 && !slices.ContainsFunc(name, func(c byte) bool { return c < '!' || c > '~' })
}

// splitHeader returns the fields and the body of a message or a part. The libraries give up at a line that is no
// field. Here it is skipped if a field follows, and otherwise begins the body.
func splitHeader(raw []byte) (h textproto.Header, body []byte) {
	var names []string
	var values [][]byte
	body = bytes.TrimPrefix(raw, []byte("\ufeff"))
	for first := true; len(body) > 0; first = false {
		line, rest, _ := bytes.Cut(body, []byte("\n"))
		if line = bytes.TrimRight(line, "\r"); !first && len(line) > 0 && len(raw)-len(rest) > maxHeader {
			body = rest
			continue
		}
		line = line[:min(len(line), maxHeader)]
		name, value, isField := cutField(line)
		_, _, fieldFollows := cutField(rest[:min(len(rest), 100)])
		folded := !first && len(line) > 0 && (line[0] == ' ' || line[0] == '\t')
		if !isField && len(line) > 0 && !folded && !fieldFollows {
			break
		}
		if body = rest; len(line) == 0 {
			break
		}
		if isField {
			names, values = append(names, string(name)), append(values, bytes.Clone(value))
		} else if last := len(values) - 1; last >= 0 && folded {
			values[last] = append(values[last], line...)
		}
	}
	for i, name := range slices.Backward(names) { // Add prepends
		h.Add(name, string(bytes.TrimSpace(values[i])))
	}
	return h, body
}

// stampsOf returns when the last server received a message, and its Date. Each is zero if it is unreadable.
func stampsOf(fields textproto.Header) (received, dated time.Time) {
	top := fields.Get("Received")
	received, _ = mail.ParseDate(strings.TrimSpace(top[strings.LastIndexByte(top, ';')+1:]))
	dated, _ = mail.ParseDate(fields.Get("Date"))
	return received, dated
}

// oneLine returns s without control characters, with single spaces, and cut to limit bytes.
func oneLine(s string, limit int) string {
	s = strings.Join(strings.FieldsFunc(s, func(r rune) bool { return unicode.IsControl(r) || unicode.IsSpace(r) }), " ")
	return strings.TrimSpace(clip(s, limit))
}

// clip returns the first limit bytes of s at most, without the invalid ones.
func clip(s string, limit int) string { return strings.ToValidUTF8(shorten.Bytes(s, limit, ""), "") }
