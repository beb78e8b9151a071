package events_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
)

func TestABadTotalIsNotEncoded(t *testing.T) {
	key := events.RowKey("refunds")
	for want, e := range map[string]events.TotalCounted{
		"handle":                 {Handle: "Not One", Key: key},
		"not the key of a total": {Handle: "dev", Key: "refunds"},
		"cannot be negative":     {Handle: "dev", Key: key, Sum: -1},
	} {
		if _, err := events.Encode(fleet, minMeta, e); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%+v: got %v, want %q", e, err, want)
		}
	}
}
