package email

import (
	"bytes"
	"encoding/base64"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/emersion/go-message"
	"github.com/emersion/go-message/mail"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

const (
	scheme          = "mailto"
	maxReplyAddress = 512 // what a mail's baggage holds
)

// ownID matches the Message-IDs that seats write: the thread, the post, and the account's domain.
var ownID = lazy.Regexp(`^([0-9a-f]{24})\.[0-9a-f]{24}\.tenure@`)

// A route has all that a reply needs. It travels as the mail's reply address, so it outlasts jobs and nodes:
//
//	mailto:ADDRESS THREAD <PARENT> <ROOT> SUBJECT
//
// Each message has its own, so two never share a turn.
type route struct {
	to, thread, parent, root, subject string
}

var routePattern = lazy.Regexp(`^` + scheme + `:(\S+) ([0-9a-f]{24}) <([!-;=?-~]*)> <([!-;=?-~]*)>(?: (.*))?$`)

// replyAddress returns the route to a message's sender. If it is too long, the subject is cut, but not below what
// a list of messages shows, for which the root gives way.
func (h Heading) replyAddress() string {
	const keptSubject = 120
	head, root := scheme+":"+h.From+" "+h.Thread+" <"+h.id+"> <", h.root
	if root == h.id || len(head)+len(root)+2+min(len(h.Subject), keptSubject) > maxReplyAddress {
		root = ""
	}
	return strings.TrimSpace(clip(head+root+"> "+h.Subject, maxReplyAddress))
}

func parseRoute(address string) (route, bool) {
	m := routePattern.FindStringSubmatch(address)
	if m == nil || !addressPattern.MatchString(m[1]) {
		return route{}, false
	}
	r := route{to: m[1], thread: m[2], parent: m[3], root: m[4], subject: oneLine(m[5], maxSubject)}
	if !strings.HasPrefix(strings.ToLower(r.subject), "re:") {
		r.subject = strings.TrimSpace("Re: " + r.subject)
	}
	return r, true
}

// reportRoute starts a thread with a person. Its subject is the seat and the first line of the text.
func reportRoute(to, seat, text, key string) route {
	first, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	return route{to: to, thread: digest(key), subject: seat + ": " + oneLine(strings.Trim(first, "#* \r"), channel.MaxSubject)}
}

// A rendering is the text of a message. Without html, the message is plain text.
type rendering struct {
	plain, html string
	byPerson    bool // a person's message is not an automatic reply (RFC 3834)
}

// compose returns a message and its Message-ID. Both are the same for each attempt.
func compose(from *company.EmailAccount, r route, key string, text rendering, date time.Time) (raw []byte, id string, _ error) {
	id = r.thread + "." + digest(key) + ".tenure" + from.Address[strings.IndexByte(from.Address, '@'):]
	var h mail.Header
	h.SetDate(date)
	h.SetAddressList("From", []*mail.Address{{Name: from.Name, Address: from.Address}})
	h.SetAddressList("To", []*mail.Address{{Address: r.to}})
	h.SetSubject(r.subject)
	if strings.Contains(r.subject, "=?") { // or a client would decode the sender's text a second time
		h.Set("Subject", encodeWords(r.subject))
	}
	h.SetMessageID(id)
	if !text.byPerson {
		h.Set("Auto-Submitted", "auto-replied")
		if r.thread == digest(key) {
			h.Set("Auto-Submitted", "auto-generated")
		}
		h.Set("X-Auto-Response-Suppress", "All")
	}
	var references []string
	if r.root != "" {
		references = append(references, r.root)
	}
	if r.parent != "" {
		references = append(references, r.parent)
		h.SetMsgIDList("In-Reply-To", []string{r.parent})
	}
	h.SetMsgIDList("References", references)
	var out bytes.Buffer
	err := writeText(&out, h, text)
	return out.Bytes(), id, err
}

// partBoundary cannot occur in quoted-printable text, so it need not be random.
const partBoundary = "=_tenure"

func writeText(out io.Writer, h mail.Header, text rendering) error {
	if text.html == "" {
		return writePart(func(h message.Header) (*message.Writer, error) { return message.CreateWriter(out, h) }, h.Header, "text/plain", text.plain)
	}
	h.SetContentType("multipart/alternative", map[string]string{"boundary": partBoundary})
	w, err := message.CreateWriter(out, h.Header)
	if err != nil {
		return err
	}
	return errors.Join(
		writePart(w.CreatePart, message.Header{}, "text/plain", text.plain),
		writePart(w.CreatePart, message.Header{}, "text/html", text.html),
		w.Close(),
	)
}

func writePart(create func(message.Header) (*message.Writer, error), h message.Header, mediaType, text string) error {
	h.SetContentType(mediaType, map[string]string{"charset": "utf-8"})
	h.Set("Content-Transfer-Encoding", "quoted-printable")
	w, err := create(h)
	if err != nil {
		return err
	}
	_, err = io.WriteString(w, strings.ToValidUTF8(text, "\ufffd")+"\n")
	return errors.Join(err, w.Close())
}

// encodeWords encodes text even if it is ASCII, which package mime leaves as it is.
func encodeWords(text string) string {
	var encoded []string
	for text != "" {
		piece := shorten.Bytes(text, 45, "")
		encoded, text = append(encoded, "=?utf-8?b?"+base64.StdEncoding.EncodeToString([]byte(piece))+"?="), text[len(piece):]
	}
	return strings.Join(encoded, " ")
}
