package archiver_test

import (
	"log/slog"
	"strings"
	"testing"
)

func TestANewChapterWarnsOfWhatItDoesNotRequire(t *testing.T) {
	withFleet(t, func(t *testing.T, f *fleet) {
		f.store.Replace("earlier (1)/0000000001.seg", nil)
		var log strings.Builder
		a := f.archiver(f.store)
		a.Log = slog.New(slog.NewTextHandler(&log, nil))

		f.check(a.Tick(t.Context()))
		if _, warning, _ := strings.Cut(log.String(), "archive_unread"); !strings.Contains(warning, "earlier (1)") {
			t.Errorf("the log has:\n%s", &log)
		}
	})
}
