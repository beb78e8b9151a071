package cli

import (
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

// TestExportReplacesFilesOnly: an export goes through links and into pipes. As root it could replace a device.
func TestExportReplacesFilesOnly(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file, link, pipe := filepath.Join(dir, "history"), filepath.Join(dir, "link"), filepath.Join(dir, "pipe")
	for _, err := range []error{os.WriteFile(file, []byte("old"), 0o600), os.Symlink(file, link), syscall.Mkfifo(pipe, 0o600)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	read := make(chan string, 1)
	go func() {
		got, _ := os.ReadFile(pipe)
		read <- string(got)
	}()
	for _, name := range []string{link, pipe} {
		if err := replaceFile(name, func(w *os.File) error { _, err := io.WriteString(w, "new"); return err }); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	if got := <-read; got != "new" {
		t.Errorf("the pipe's reader got %q", got)
	}
	nowhere := filepath.Join(dir, "nowhere")
	if err := os.Symlink(filepath.Join(dir, "unmounted", "history"), nowhere); err != nil {
		t.Fatal(err)
	}
	if err := replaceFile(nowhere, nil); err == nil || !strings.Contains(err.Error(), "which is not there") {
		t.Errorf("a link that leads nowhere: %v", err)
	}
	got, err := os.ReadFile(file)
	if target, _ := os.Readlink(link); err != nil || string(got) != "new" || target != file {
		t.Errorf("the link leads to %q with %q, %v", target, got, err)
	}
}
