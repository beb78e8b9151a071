package backup_test

import (
	"math"
	"strconv"
	"testing"

	"github.com/seat-tenure/tenure/internal/history/backup"
)

// A false negative would repeat work, so there must be none however full the filter is.
func TestMailFilter(t *testing.T) {
	if got := len(backup.NewMailFilter(math.MaxUint64)); got != backup.MaxFilterWords {
		t.Errorf("the largest filter has %d words, want %d", got, backup.MaxFilterWords)
	}
	for load, maxFalse := range map[int]float64{2: 0.005, 16: 0.5} {
		f, keys, wrong := backup.NewMailFilter(0), load*backup.MinFilterWords, 0
		for i := range keys {
			f.Add("ping", strconv.Itoa(i))
		}
		for i := range keys {
			if !f.MayHave("ping", strconv.Itoa(i)) {
				t.Fatalf("key %d of %d is missing", i, keys)
			}
			if f.MayHave("pong", strconv.Itoa(i)) {
				wrong++
			}
		}
		if float64(wrong) > maxFalse*float64(keys) {
			t.Errorf("%d of %d absent keys were found", wrong, keys)
		}
	}
}
