package subprocess_test

import (
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// TestEmpty: the temporary files of all users' programs go. What a link leads to stays, and so does all else.
func TestEmpty(t *testing.T) {
	t.Parallel()
	dir, elsewhere := t.TempDir(), t.TempDir()
	write := func(path string) {
		t.Helper()
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, file := range []string{"tmp-servers/a/b", "user-7/tmp-servers/c", "user-7/work/kept", "work/kept"} {
		write(filepath.Join(dir, file))
	}
	write(filepath.Join(elsewhere, "kept"))
	for _, link := range []string{"tmp-servers/link", "user-8/tmp-servers"} {
		link = filepath.Join(dir, link)
		if err := os.MkdirAll(filepath.Dir(link), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.Symlink(elsewhere, link); err != nil {
			t.Fatal(err)
		}
	}
	folder := subprocess.Folder{Path: dir, Tmp: "tmp-servers"}
	first := folder.Empty()
	if again := folder.Empty(); len(first) != 2 || len(again) != 4 || !slices.Contains(again, first[0]) || !slices.Contains(again, first[1]) {
		t.Errorf("it is to remove %q and then %q, want all of the first, too", first, again)
	} else {
		for _, old := range again {
			if err := os.RemoveAll(old); err != nil {
				t.Error(err)
			}
		}
	}
	var left []string
	for _, pattern := range []string{"*/*", "*/*/*"} {
		found, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range found {
			path, _ = filepath.Rel(dir, path)
			left = append(left, path)
		}
	}
	if want := []string{"user-7/tmp-servers", "user-7/work", "user-8/tmp-servers", "work/kept", "user-7/work/kept", "user-8/tmp-servers/kept"}; !slices.Equal(left, want) {
		t.Errorf("%q is left, want %q", left, want)
	}
}
