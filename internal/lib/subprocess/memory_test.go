package subprocess_test

import (
	"testing"
	"testing/fstest"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

func TestMemoryIsTheLowestLimit(t *testing.T) {
	groups := fstest.MapFS{
		"memory.max":                   {Data: []byte("max\n")},
		"a/memory.max":                 {Data: []byte("300\n")},
		"a/b/memory.max":               {Data: []byte("500\n")},
		"big/memory.max":               {Data: []byte("5000\n")},
		"memory/memory.limit_in_bytes": {Data: []byte("200\n")},
	}
	for membership, want := range map[string]uint64{
		"": 1000, "0::/\n": 1000, "0::/a/b/tenure-node\n": 300, "0::/big\n": 1000, "0::/../..\n": 1000,
		"5:cpu:/a\n": 1000, "5:cpu:/a\n4:memory:/docker/1f\n": 200, "nonsense": 1000,
	} {
		if got := subprocess.MemoryWithin(1000, groups, membership); got != want {
			t.Errorf("%q: got %d, want %d", membership, got, want)
		}
	}
	if bytes, known := subprocess.Memory(); !known || bytes < 1<<20 {
		t.Errorf("this machine has %d bytes (known: %v)", bytes, known)
	}
}
