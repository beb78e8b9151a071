package reload_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/seat-tenure/tenure/internal/lib/reload"
)

// TestValueFollowsItsFiles: what was read stays in force until the files are changed to
// something that can be read, and each reading is told of once.
func TestValueFollowsItsFiles(t *testing.T) {
	dir := t.TempDir()
	one, two := filepath.Join(dir, "one"), filepath.Join(dir, "two")
	write := func(path, text string) {
		t.Helper()
		if err := os.WriteFile(path+".new", []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.Rename(path+".new", path); err != nil {
			t.Fatal(err)
		}
	}
	locked := false
	read := func() (string, error) {
		if locked { // chmod would not keep root out
			return "", os.ErrPermission
		}
		var all []string
		for _, path := range []string{one, two} {
			text, err := os.ReadFile(path)
			if err != nil {
				return "", err
			}
			all = append(all, string(text))
		}
		if all[0] != all[1] {
			return "", errors.New("of different generations")
		}
		return all[0], nil
	}
	var told []string
	tell := func(err error) {
		if err == nil {
			told = append(told, "read")
			return
		}
		_, why, _ := strings.Cut(err.Error(), ": ")
		told = append(told, strings.TrimSpace("kept "+why))
	}
	if _, err := reload.New(read, tell, one, two); err == nil {
		t.Error("a first reading of no files succeeded")
	}
	write(one, "a")
	write(two, "a")
	value, err := reload.New(read, tell, one, two)
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		name string
		do   func()
		want string
		told []string
	}{
		{"nothing", func() {}, "a", nil},
		{"half of them", func() { write(one, "b") }, "a", []string{"kept"}},
		{"the other half", func() { write(two, "b") }, "b", []string{"read"}},
		{"one is gone", func() { _ = os.Remove(two) }, "b", []string{"kept no such file or directory"}},
		{"it is back", func() { write(two, "b") }, "b", []string{"read"}},
		{"not for this user", func() { locked = true; write(one, "b") }, "b", []string{"kept"}},
		{"after chown, which changes neither size nor time", func() { locked = false }, "b", []string{"read"}},
		{"told to", value.Again, "b", []string{"read"}},
		{"a device, as a pipe is not to be waited for", func() {
			if err := errors.Join(os.Remove(two), os.Symlink(os.DevNull, two)); err != nil {
				t.Fatal(err)
			}
		}, "b", []string{"kept not a regular file"}},
		{"a file again", func() { write(two, "b") }, "b", []string{"read"}},
	} {
		told = nil
		step.do()
		for range 3 {
			if got := value.Get(); got != step.want {
				t.Errorf("%s: got %q, want %q", step.name, got, step.want)
			}
		}
		if diff := cmp.Diff(step.told, told); diff != "" {
			t.Errorf("%s: told (-want +got):\n%s", step.name, diff)
		}
	}
}
