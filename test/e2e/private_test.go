package e2e_test

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

// TestDataDirIsPrivate proves that nobody but its user can read what a node keeps, in a
// directory that was made for it and that an older build has used, too, and that the
// programs of turns write with the umask that the node was started with.
func TestDataDirIsPrivate(t *testing.T) {
	files := t.TempDir()
	data, written, plain := filepath.Join(files, "data"), filepath.Join(files, "written"), filepath.Join(files, "plain")
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	must(os.WriteFile(plain, nil, 0o666)) // as this process, and so the node, is told to
	must(os.MkdirAll(filepath.Join(data, "jetstream", "old"), 0o777))
	must(os.Chmod(data, 0o755))
	must(os.WriteFile(filepath.Join(data, "jetstream", "old", "1.blk"), nil, 0o644))
	doc := fileOf(t, "company.yaml", fmt.Sprintf("company: {name: Acme}\nroles:\n  - {handle: s, title: S, runner: {exec: [sh, -c, %q], timeout: 1m}}\n",
		"read -r turn; touch "+written+`; echo '{"type":"done","reply":1}'`))
	n := startNode(t, "dev", "--data-dir", data, "--listen", "127.0.0.1:0", "--company", doc)
	n.must(nil, "send", "s", "--wait")
	must(filepath.WalkDir(data, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return gone(err)
		}
		info, err := d.Info()
		if err == nil && info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s is %v", path, info.Mode())
		}
		return gone(err)
	}))
	if n.Log.Count(`msg=data_dir_closed .*entries=4`) != 1 {
		t.Error("it does not say that it closed what was open")
	}
	want, err := os.Stat(plain)
	must(err)
	got, err := os.Stat(written)
	must(err)
	if got.Mode() != want.Mode() {
		t.Errorf("a program's file is %v, want %v", got.Mode(), want.Mode())
	}
}

// gone drops the error of a file that the node removed meanwhile.
func gone(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
