package strictyaml

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// JSON reads any value as JSON of at most limit bytes. Numbers keep the digits that they were written with.
func (n Place) JSON(limit int) (json.RawMessage, bool) {
	var b bytes.Buffer
	ok := n.writeJSON(&b, limit)
	if b.Len() > limit {
		n.Refuse(fmt.Sprintf("is over %d bytes as JSON", limit), "shorten it")
		return nil, false
	}
	return b.Bytes(), ok
}

func (n Place) writeJSON(b *bytes.Buffer, limit int) bool {
	if b.Len() > limit { // aliases can repeat a long text many times
		return false
	}
	ok := true
	switch n.v.kind {
	case kindList:
		b.WriteByte('[')
		for i := range n.v.list {
			if i > 0 {
				b.WriteByte(',')
			}
			ok = n.item(i).writeJSON(b, limit) && ok
		}
		b.WriteByte(']')
	case kindMap:
		b.WriteByte('{')
		for i, e := range n.unique() {
			if i > 0 {
				b.WriteByte(',')
			}
			if e.value.severed {
				n.refuseKey(e, "has no value", severedFix)
				ok = false
			}
			writeJSONString(b, e.key)
			b.WriteByte(':')
			ok = n.child(e).writeJSON(b, limit) && ok
		}
		b.WriteByte('}')
	case kindText:
		writeJSONString(b, n.v.text)
	default:
		var text string
		if text, ok = n.scalarText(); ok && !json.Valid([]byte(text)) {
			n.Refuse(text+" is not a JSON number", "write it in plain decimal, or in quotes")
			ok = false
		}
		b.WriteString(text)
	}
	return ok
}

func writeJSONString(b *bytes.Buffer, s string) {
	quoted, _ := plainjson.Marshal(s) // a string always encodes
	b.Write(quoted)
}

// Scalars reads a list of at most limit texts, numbers, booleans and nulls, each as it is written. A single one
// needs no list.
func (n Place) Scalars(limit int) ([]string, bool) {
	list, ok := []Place{n}, true
	if n.v.kind == kindList || n.v.missing {
		list, ok = n.List(limit)
	}
	texts := make([]string, len(list))
	for i, one := range list {
		text, good := one.scalarText()
		texts[i], ok = text, ok && good
	}
	return texts, ok
}

func (n Place) scalarText() (string, bool) {
	switch n.v.kind {
	case kindText, kindInteger, kindOther:
		return n.v.text, true
	case kindBool:
		return strings.ToLower(n.v.text), true
	case kindNull:
		return "null", true
	default:
		n.wrongType("a single value", "write text, a number, true, false or null")
		return "", false
	}
}
