package bodylimit_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/bodylimit"
)

func TestWeighRPC(t *testing.T) {
	const ping = `{"jsonrpc":"2.0","id":1,"method":"ping"}`
	batch := func(n int) string { return " \n[" + strings.Repeat(ping+",", n-1) + ping + "]" }
	for _, c := range []struct{ body, want string }{
		{ping, ""},
		{"", ""},
		{`{"text":"` + strings.Repeat(`[{,:`, 1<<20) + `"}`, ""},
		{batch(bodylimit.MaxBatch), ""},
		{batch(bodylimit.MaxBatch + 1), "at most 16 messages"},
		{batch(bodylimit.MaxBatch+1) + "x", "at most 16 messages"},
		{`{"a":[` + strings.Repeat(`{"":0},`, 1000) + `0]}`, "too many JSON values"},
		{`{"a":` + strings.Repeat(`[`, 5000), "too many JSON values"},
	} {
		_, err := bodylimit.WeighRPC([]byte(c.body))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%.60s: got %v, want %q", c.body, err, c.want)
		}
	}
}

func TestALongTextWeighsAsMuchAsItsCopies(t *testing.T) {
	body := []byte(`{"method":"` + strings.Repeat("<", 1<<16) + `"}`)
	if got, err := bodylimit.WeighRPC(body); err != nil || got <= bodylimit.Light {
		t.Errorf("got %d, %v", got, err)
	}
}
