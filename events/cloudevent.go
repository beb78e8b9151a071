package events

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"
)

const (
	headerSubject     = "ce-subject"
	headerContentType = "ce-datacontenttype"
)

// attributeHeaders maps the CloudEvents attributes that mail uses to its headers.
var attributeHeaders = map[string]string{
	"specversion": HeaderSpec, "id": HeaderID, "type": HeaderType, "source": HeaderSource, "time": HeaderTime,
	"subject": headerSubject, "datacontenttype": headerContentType, "traceparent": "traceparent",
	"conversation": HeaderConversation, "sender": HeaderSender, "sendername": HeaderSenderName,
}

// NormalizeMail returns mail with the headers and the JSON data that EncodeMail
// would have given it. It reads CloudEvents in structured and in binary mode,
// with headers in any case, and with text or no data. It does not change msg's
// own header, and leaves what it cannot read as it is.
func NormalizeMail(msg Message) Message {
	attributes := map[string]string{}
	for _, key := range otherSpellings(msg.Header) {
		attributes[attributeOf(key)] = msg.Header.Get(key)
	}
	if msg.Header.Get(HeaderID) == "" && attributes["id"] == "" {
		msg.Data = readStructured(msg.Data, attributes)
	}
	if len(attributes) > 0 {
		h := Header{}
		for name, value := range attributes {
			h.Set(attributeHeaders[name], value)
		}
		maps.Copy(h, msg.Header)
		msg.Header = h
	}
	switch {
	case msg.Header.Get(HeaderID) == "":
	case len(msg.Data) == 0:
		msg.Data = []byte("null")
	case strings.HasPrefix(msg.Header.Get(headerContentType), "text/") && utf8.Valid(msg.Data) && !json.Valid(msg.Data):
		msg.Data, _ = json.Marshal(string(msg.Data)) // a string always encodes
	}
	return msg
}

func attributeOf(header string) string {
	switch name := strings.ToLower(header); name {
	case "content-type":
		return "datacontenttype"
	case HeaderConversation, HeaderSender, HeaderSenderName:
		return strings.ReplaceAll(name, "-", "")
	default:
		if name, ok := strings.CutPrefix(name, "ce-"); ok {
			return name
		}
		return ""
	}
}

// otherSpellings lists the headers that carry an attribute under another name
// than ours. They are sorted, so that every node picks the same of two.
func otherSpellings(h Header) (keys []string) {
	for key := range h {
		if ours, known := attributeHeaders[attributeOf(key)]; known && key != ours {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// readStructured adds the attributes of an event in the JSON format, and returns
// its data. It returns any other body as it is.
func readStructured(body []byte, attributes map[string]string) []byte {
	var event map[string]json.RawMessage
	if !utf8.Valid(body) || json.Unmarshal(body, &event) != nil || event["specversion"] == nil {
		return body
	}
	data := []byte(event["data"])
	if encoded := event["data_base64"]; data == nil && encoded != nil && json.Unmarshal(encoded, &data) != nil {
		return body
	}
	found := map[string]string{}
	for name := range attributeHeaders {
		var value string
		if json.Unmarshal(event[name], &value) != nil {
			value = string(event[name]) // extensions may be numbers
		}
		if line(name, value) != nil {
			return body // it could not be passed on in a header
		}
		ofCustomer := name == HeaderSender || name == HeaderConversation
		if value != "" || (ofCustomer && event[name] != nil) { // see namesCustomer
			found[name] = value
		}
	}
	maps.Copy(attributes, found)
	return data
}

// MailOrigin says where mail came from.
type MailOrigin struct {
	Source string `json:"source,omitempty"` // unless it is a node
	Actor  string `json:"actor,omitempty"`
	Sender string `json:"sender,omitempty"`
}

// Origin returns what turns and their records are told of the mail's origin.
func (m Mail) Origin() MailOrigin {
	o := MailOrigin{Actor: m.Actor, Sender: m.Sender}
	if m.Source != "" && Incarnation(m.Source).Valid() != nil {
		o.Source = Shorten(m.Source, MaxMailText)
	}
	return o
}

// optionalText reads a header that earlier builds ignored, and which therefore must not make mail unreadable.
func optionalText(h Header, key string) string {
	return Shorten(strings.ToValidUTF8(h.Get(key), "?"), MaxMailText)
}
