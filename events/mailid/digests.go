package mailid

import (
	"bytes"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json/jsontext"

	"github.com/seat-tenure/tenure/events"
)

// ContentHeader has the ContentOf a mail, in a request of `tenure send` for that mail's result.
const ContentHeader = "Tenure-Content"

// ContentOf returns a plain digest of a mail's data and files. White space, the order of keys and the escapes in strings
// do not count, because routes and clients encode the same data differently. Numbers count as they are written, since two
// long ones can be equal as floats.
//
// Short data can be guessed from the result, so only Key.Digests of it may be stored.
func ContentOf(data []byte, files []events.Attachment) string {
	value := jsontext.Value(bytes.Clone(data))
	if value.Format(jsontext.ReorderRawObjects(true)) != nil { // such as a key that is there twice
		value = data
	}

	sum := sha256.New()
	sum.Write(value)
	for _, f := range files {
		sum.Write([]byte("\x00" + f.Digest))
	}

	return hex.EncodeToString(sum.Sum(nil)[:16])
}

// A Key is the fleet's secret for digests. Backups have it, and exports do not.
type Key []byte

// Digests returns what the completion of a seat's mail keeps of its owner. The id goes into both, so that nobody can tell
// from them that two mails had the same sender or the same data. Without a key they are zero.
func (k Key) Digests(handle, id string, o Owner) (d events.MailDigests) {
	if len(k) == 0 {
		return d
	}

	d.Owner = k.sum("mail-owner", handle, id, o.Sender, o.Conversation)
	if o.Content != "" {
		d.Data = k.sum("mail-data", handle, id, o.Content)
	}

	return d
}

// sum needs parts that have no line break, but for the last.
func (k Key) sum(parts ...string) string {
	mac := hmac.New(sha256.New, k)
	for _, part := range parts {
		mac.Write([]byte(part + "\n"))
	}

	return hex.EncodeToString(mac.Sum(nil)[:16])
}

// AgainstRecord returns the verdict of the id's completion. Without a key or digests, it goes by whom the record names.
func (o Owner) AgainstRecord(k Key, c events.TurnCompleted) Verdict {
	own := k.Digests(c.Handle, c.EventID, o)
	keyed := own.Owner != "" && c.Digests.Owner != ""

	switch {
	case keyed && own.Owner != c.Digests.Owner:
		return Taken
	case keyed && o.otherSource(c.Origins[c.EventID].Source), !keyed && o.DiffersFrom(c):
		return Taken
	case !o.Exact:
		return Own
	case !keyed || c.Digests.Data == "":
		return Unproven
	case own.Data != c.Digests.Data:
		return Altered
	}

	return Own
}
