package backup_test

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/objectstore"
	"github.com/seat-tenure/tenure/internal/lib/objectstore/objectstest"
)

func TestScheduleWarnsOfWhatLooksLikeABackup(t *testing.T) {
	dir := t.TempDir()
	stoppedFleet(t, func(f *fleet, _ *objectstest.Memory) {
		var log strings.Builder
		store := must(objectstore.New(dir, objectstore.S3{}))
		schedule := f.schedule(store)
		schedule.Log = slog.New(slog.NewTextHandler(&log, nil))
		f.tickHourly(schedule, 1)

		first := f.names(store)[0]
		link := first[:9] + "015959.000" + first[19:]
		f.check(os.Symlink("nowhere", filepath.Join(dir, link)))
		strays := []string{strings.Replace(first, ".age", " (1).age", 1), first + ".gz", "Copy of " + first, "2999" + first[4:]}
		for _, name := range append([]string{"notes.txt", "kept/" + first}, strays...) {
			f.check(store.Create(f.t.Context(), name, strings.NewReader("")))
		}

		f.tickHourly(schedule, 1)
		_, warning, _ := strings.Cut(log.String(), "backups_unread count=5 ")
		for _, name := range append(strays, link) {
			if !strings.Contains(warning, name) {
				f.t.Errorf("no warning of %s:\n%s", name, &log)
			}
		}
		if !slices.Contains(f.names(store), first) {
			f.t.Error("a link has displaced a backup")
		}
	})
}

func TestScheduleSetsNoCondition(t *testing.T) {
	var stored atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Connection", "close") // an idle connection would outlive the bubble
		switch {
		case r.Header.Get("If-None-Match") != "":
			w.WriteHeader(http.StatusNotImplemented)
		case r.Method == http.MethodPut:
			io.Copy(io.Discard, r.Body)
			stored.Add(1)
		default:
			io.WriteString(w, "<ListVersionsResult/>")
		}
	}))
	defer server.Close()
	keys := filepath.Join(t.TempDir(), "s3.keys")
	os.WriteFile(keys, []byte("AWS_ACCESS_KEY_ID=id\nAWS_SECRET_ACCESS_KEY=secret\n"), 0o600)

	stoppedFleet(t, func(f *fleet, _ *objectstest.Memory) {
		f.tickHourly(f.schedule(must(objectstore.New("s3://backups", objectstore.S3{URL: server.URL, CredentialsFile: keys}))), 1)
	})
	if stored.Load() != 1 {
		t.Errorf("%d backups were stored, want 1", stored.Load())
	}
}
