package tool_test

import (
	"encoding/json"
	"math/big"
	"regexp"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// FuzzSameCallComparesNumbersExactly checks the comparison against math/big.
func FuzzSameCallComparesNumbersExactly(f *testing.F) {
	f.Add("1234567890123456789", "1234567890123456788")
	f.Add("1234567890123456789", "12345678901234567.890E+2")
	f.Add("0.1", "0.10000000000000000001")
	f.Add("-100", "-1.0e2")
	f.Add("1e999", "-1e999")
	number := regexp.MustCompile(`^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d{1,3})?$`)
	f.Fuzz(func(t *testing.T, a, b string) {
		same := tool.SameCall("pay", []byte(`{"n":[`+a+`]}`)) == tool.SameCall("pay", []byte(`{"n":[`+b+`]}`))
		if !number.MatchString(a) || !number.MatchString(b) {
			return
		}
		x, _ := new(big.Rat).SetString(a)
		y, _ := new(big.Rat).SetString(b)
		if x.Sign() != 0 && same != (x.Cmp(y) == 0) {
			t.Errorf("%s and %s are the same: %t", a, b, same)
		}
	})
}

// Builds before 0.4.0 rounded the numbers in a call's digest.
func TestARecordWithRoundedNumbersGoesToAPerson(t *testing.T) {
	t.Parallel()
	if tool.SameCall("pay", []byte(`{"b":1.50,"a":1e2}`)) != events.DigestAll("pay", `{"a":100,"b":1.5}`) {
		t.Error("the digest of ordinary numbers has changed")
	}
	args := json.RawMessage(`{"n":1234567890123456789}`)
	old := tool.Past{Tool: "pay", Args: args, Outcome: events.CallMade, Value: []byte(`1`), Same: events.DigestAll("pay", `{"n":1234567890123456800}`)}
	if m := tool.NewEarlier(tool.Run{}, []tool.Past{old}, nil).Take(t.Context(), tool.Tool{Name: "pay", Outside: true}, args); len(m.Open) != 1 {
		t.Error("the call is made again")
	}
}
