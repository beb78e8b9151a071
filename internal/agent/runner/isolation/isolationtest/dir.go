// Package isolationtest helps to test what confined programs can reach.
package isolationtest

import (
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

var temporary = regexp.MustCompile(`^/(tmp|var/tmp|run|dev)/`)

// Dir is t.TempDir outside the temporary folders. A confined program finds those empty, so a test that works there
// passes whatever is hidden. If this process is root, other users can enter the result.
func Dir(t *testing.T) string {
	t.Helper()
	cache, _ := os.UserCacheDir()
	here, _ := os.Getwd()
	for _, base := range []string{"/var/lib", cache, here} {
		base, err := filepath.EvalSymlinks(base)
		if err != nil || !filepath.IsAbs(base) || temporary.MatchString(base+"/") {
			continue
		}
		dir, err := os.MkdirTemp(base, "tenure-test-") //nolint:usetesting // confine empties the temporary folders
		if err != nil {
			continue
		}
		t.Cleanup(func() { _ = os.RemoveAll(dir) })
		if err := os.Chmod(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	t.Skip("no folder outside the temporary ones is writable")
	return ""
}

// Write creates files below dir that only their owner can use. A name that ends in a slash is a folder, and a text
// that begins with "-> " makes a link.
func Write(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, text := range files {
		path := dir + "/" + name
		err := os.MkdirAll(filepath.Dir(path), 0o755)
		switch {
		case err != nil || name[len(name)-1] == '/':
		case len(text) > 3 && text[:3] == "-> ":
			err = os.Symlink(text[3:], path)
		default:
			err = os.WriteFile(path, []byte(text), 0o700)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}
