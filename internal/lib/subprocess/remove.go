package subprocess

import (
	"io/fs"
	"os"
	"path/filepath"
)

// Remove removes a folder that programs have written to. It follows no link, and some of the folder may resist.
func Remove(dir string) {
	if os.RemoveAll(dir) == nil {
		return
	}
	// A folder that its owner may not write to keeps its files. The go command makes such folders, for one.
	above, err := os.OpenRoot(filepath.Dir(dir)) // a program that still runs cannot lead Chmod out of it
	if err != nil {
		return
	}
	defer func() { _ = above.Close() }()
	_ = fs.WalkDir(above.FS(), filepath.Base(dir), func(path string, entry fs.DirEntry, _ error) error {
		if entry != nil && entry.IsDir() {
			_ = above.Chmod(path, 0o700) // before WalkDir reads it
		}
		return nil
	})
	_ = os.RemoveAll(dir)
}
