package plainjson_test

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

type embedded struct{ Seq uint64 }

// sample has the kinds of fields that events and messages have.
type sample struct {
	embedded
	Text   string `json:"text,omitempty"`
	Hidden string `json:"-"`
	Snake  int    `json:"open_jobs"`
	At     time.Time
	Took   time.Duration
	Raw    json.RawMessage
	Bytes  []byte
	Any    any
	Next   *sample
	List   []sample
	ByName map[string]json.RawMessage
	ByID   map[uint64]float64
}

func FuzzUnmarshalKnownIsAStrictDecoder(f *testing.F) {
	for _, seed := range []string{
		`{"text":"a\n\ud800\u00e9","TEXT":"b","Seq":7,"open_jobs":1,"at":"2026-01-02T03:04:05+01:00","took":5,"raw": {"a" : [1 ]},"bytes":"YQ=="}`,
		`{"any":{"a":[1e3,null]},"next":{"seq":1},"next":{"text":"merged"},"list":[{},null],"byName":{"a":null,"a":1},"byID":{"1":2}}`,
		`{"openjobs":1}`, `{"open-jobs":1}`, `{"Hidden":"x"}`, `{"ſeq":1}`, `{"raw":null,"at":null}`, "{\"text\":\"\xff\"}", `{"seq":-1,"text":"read on"}`,
		`{"seq":1.0}`, `{"at":"yesterday"}`, `{"at":"2026-01-02T03:04:05\u002b01:00"}`, `{"text":"a"} x`, `{"text":"a"`, `null`, `[]`, ``, `{"next":{"unknown":1}}`,
		`{"raw":` + strings.Repeat("[", 10_001) + strings.Repeat("]", 10_001) + `}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		var want, known sample
		strict := json.NewDecoder(bytes.NewReader(data))
		strict.DisallowUnknownFields()
		fits := json.Valid(data) && strict.Decode(&want) == nil
		if plainjson.UnmarshalKnown(data, &known) != fits || (fits && !reflect.DeepEqual(known, want)) {
			t.Errorf("%q fits: %t, but got %+v", data, fits, known)
		}
	})
}
