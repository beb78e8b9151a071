package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheBrowserGetsTheAddressInOnePrivateFile(t *testing.T) {
	state := t.TempDir()
	t.Setenv("XDG_STATE_HOME", state)
	browser := filepath.Join(t.TempDir(), "browser")
	if err := os.WriteFile(browser, []byte("#!/bin/sh\nprintf %s \"$*\" >\"$0.arguments\"\n"), 0o700); err != nil {
		t.Fatal(err)
	}

	for _, address := range []string{"http://127.0.0.1:1/#FIRST", `http://127.0.0.1:1/"<a>/#SECOND`} {
		if err := openPrivately(t.Context(), browser, address); err != nil {
			t.Fatal(err)
		}
	}

	files, err := filepath.Glob(filepath.Join(state, "tenure", "*"))
	if err != nil || len(files) != 1 {
		t.Fatalf("the state folder has %q (%v), want one file", files, err)
	}
	if arguments, err := os.ReadFile(browser + ".arguments"); err != nil || string(arguments) != files[0] {
		t.Errorf("the browser got %q (%v), want only %s", arguments, err, files[0])
	}
	if info, err := os.Stat(files[0]); err != nil || info.Mode().Perm() != 0o600 {
		t.Errorf("the page is not private: %v, %v", info, err)
	}

	const want = `content="0;url=http://127.0.0.1:1/&#34;&lt;a&gt;/#SECOND"`
	if page, err := os.ReadFile(files[0]); err != nil || !strings.Contains(string(page), want) {
		t.Errorf("the page is %s (%v), want %s", page, err, want)
	}
}
