package hook_test

import (
	"bytes"
	"encoding/json"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/channel/hook"
)

func TestADocumentKeepsOnlyWhatIsAskedFor(t *testing.T) {
	var fields strings.Builder
	for i := range 100_000 {
		fields.WriteString(`"` + strconv.Itoa(i) + `":0,`)
	}
	raw := []byte(`{` + fields.String() + `"list":[` + strings.Repeat("0,", 100_000) + `7],"none":null}`)
	matches := hook.Matcher(raw)
	heap := func() int {
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return int(m.HeapAlloc)
	}
	before := heap()
	if !matches("list.100000", []string{"7"}) || !matches("none", []string{"null"}) || matches("other", []string{"null"}) {
		t.Error("a path has the wrong value")
	}
	if kept := heap() - before; kept > len(raw) {
		t.Errorf("a document of %d bytes keeps %d more", len(raw), kept)
	}
	runtime.KeepAlive(matches)
}

func TestAMemberThatIsBrokenIsNotFound(t *testing.T) {
	for _, raw := range []string{`{"x":"a longer value","1":`, `{"1":1,"1":?}`, `{"1":1,?}`, `[0,?]`} {
		if got := hook.Member([]byte(raw), "1"); got != nil {
			t.Errorf("%s has %s", raw, got)
		}
	}
}

func TestAListIsReadOnlyUpToTheItem(t *testing.T) {
	if got := hook.Member([]byte(`[7,?]`), "0"); string(got) != "7" {
		t.Errorf("got %s", got)
	}
}

func TestABodyIsReadOnceForEachKey(t *testing.T) {
	matches := hook.Matcher([]byte(`{"list":[` + strings.Repeat(`{"a":0},`, 1000) + `7]}`))
	if got := testing.AllocsPerRun(1, func() { matches("list.1000", nil) }); got > 5 { // after a first run that is not counted
		t.Errorf("asking again takes %v allocations", got)
	}
}

// FuzzMember: a member is what decoding the whole would give.
func FuzzMember(f *testing.F) {
	f.Add([]byte(` { "a" : 1 , "b":{"a":2}, "\u0061" : [ 3 ] } `), "a")
	f.Add([]byte(`[ 1 , null , "x" ]`), "1")
	f.Add([]byte(`[1]`), "-1")
	f.Add([]byte(`[1]`), "1")
	f.Add([]byte(`["a",1]`), "a")
	f.Add([]byte(`"a"`), "0")
	f.Add([]byte(`{"a":1,"b":2}`), "0")
	f.Add([]byte(`{"a":`), "a")
	f.Fuzz(func(t *testing.T, raw []byte, key string) {
		got := hook.Member(raw, key)
		if !json.Valid(raw) {
			return
		}
		var fields map[string]json.RawMessage
		var items []json.RawMessage
		_, _ = json.Unmarshal(raw, &fields), json.Unmarshal(raw, &items)
		want := fields[key]
		if i, err := strconv.Atoi(key); err == nil && i >= 0 && i < len(items) {
			want = items[i]
		}
		if !bytes.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}
