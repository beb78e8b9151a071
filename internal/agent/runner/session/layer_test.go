package session_test

import (
	"archive/tar"
	"bytes"
	"os"
	"path/filepath"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/seat-tenure/tenure/internal/agent/runner/session"
)

func archive(tb testing.TB, headers ...tar.Header) []byte {
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for _, h := range headers {
		must(tb, w.WriteHeader(&h))
		w.Write(make([]byte, h.Size))
	}
	must(tb, w.Close())
	return b.Bytes()
}

// FuzzUnpack checks that a layer changes nothing but the state and working folders.
func FuzzUnpack(f *testing.F) {
	link := func(target string) tar.Header {
		return tar.Header{Name: "work/l", Typeflag: tar.TypeSymlink, Linkname: target}
	}
	removed, appended := map[string]string{"TENURE.removed": "1"}, map[string]string{"TENURE.offset": "4"}
	for _, headers := range [][]tar.Header{
		{{Name: "../outside", Size: 1}}, {{Name: "work/../../outside", Size: 1}}, {{Name: "work/../group", Size: 1}}, {{Name: "group", Size: 1}},
		{link("../.."), {Name: "work/l/outside", Size: 1}},
		{link(".."), {Name: "work/l/group", Size: 1}},
		{link(".."), {Name: "work/l/group", PAXRecords: removed}},
		{link("../../outside"), {Name: "work/l", Size: 1}},
		{link("../group"), {Name: "work/l", Size: 1, PAXRecords: appended}},
		{{Name: "work/l", Typeflag: tar.TypeLink, Linkname: "group"}, {Name: "work/l", Size: 1, PAXRecords: appended}},
		{{Name: "work/suid", Mode: 0o6777}},
	} {
		f.Add(archive(f, headers...))
	}
	z, err := zstd.NewWriter(nil)
	must(f, err)
	f.Fuzz(func(t *testing.T, archive []byte) {
		if bytes.Contains(archive, []byte("GNU.sparse")) { // it may unpack to terabytes, and only nodes write layers
			t.Skip()
		}
		dir := t.TempDir()
		must(t, os.MkdirAll(filepath.Join(dir, "folder/work"), 0o700))
		others := []string{filepath.Join(dir, "outside"), filepath.Join(dir, "folder/group")}
		for _, path := range others {
			must(t, os.WriteFile(path, []byte("safe"), 0o600))
		}
		root, err := os.OpenRoot(filepath.Join(dir, "folder"))
		must(t, err)
		defer root.Close()
		session.Unpack(root, bytes.NewReader(z.EncodeAll(archive, nil)))
		for _, path := range others {
			if data, err := os.ReadFile(path); string(data) != "safe" {
				t.Errorf("%s has %q (%v)", path, data, err)
			}
		}
		if info, err := root.Stat("work/suid"); err == nil && info.Mode().IsRegular() && info.Mode()&^0o755 != 0 {
			t.Errorf("a file has mode %v", info.Mode())
		}
	})
}

func TestLinksOfAFailedTurnLeadNowhere(t *testing.T) {
	a, _, _ := pair(t)
	all, outside := files{transcript: "one", "work/d/f": "x"}, t.TempDir()
	a.turn("1", all)
	for _, name := range []string{"work/d", "work", "state/sessions", "state"} {
		s := a.open("2")
		files{name: "->" + outside}.write(t, s)
		s.Close()
		a.finds("2", "id-1", moved, all)
	}
	if found, _ := os.ReadDir(outside); len(found) > 0 {
		t.Errorf("it wrote %v", found)
	}
}
