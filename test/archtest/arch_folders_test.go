package archtest_test

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// folders are all that have Go code, from the top down. Outside its tests, a folder imports only from those below it.
var folders = []string{
	"tools", // tools and test stand above the product, so that it cannot import them
	"test",
	"cmd",
	"examples", // files to copy, which only the program embeds
	"internal/node",
	"graph",
	"internal/history",
	"internal/channel",
	"internal/job",
	"internal/memory",
	"internal/estate",
	"internal/turn",
	"internal/agent",
	"internal/mail",
	"internal/fleet",
	"commands",
	"badgerstore",
	"internal/config",
	"projections",
	"sagas",
	"aggregates",
	"internal/broker",
	"events",
	"internal/lib",
}

// otherFolders are the rest of the root.
var otherFolders = []string{"docs", "internal", "sdk", "testdata"}

// lineOf returns the index in folders of the one that holds a package, or -1.
func lineOf(pkg string) int {
	return slices.IndexFunc(folders, func(folder string) bool { return within(pkg, folder) })
}

// checkOrderOfFolders: a newcomer can read the tree from the bottom up, and needs no folder to understand one below it.
// Tests may import anything, for there an adapter asserts the interface of its consumer.
func checkOrderOfFolders(whole tree) []string {
	return eachFile(whole, func(file goFile) (violations []string) {
		from := lineOf(file.dir())
		if from < 0 {
			return []string{file.path + ": this is in no folder of the tree: move the package into the folder of its job"}
		}

		for importPath, spec := range file.imports() {
			imported, ours := strings.CutPrefix(importPath, module+"/")
			switch {
			case !ours || file.test:
			case isTestHelper(imported):
				violations = append(violations, fmt.Sprintf("%s: %s is for tests: move what the product needs out of it", file.at(spec), imported))
			case lineOf(imported) < from:
				violations = append(violations, fmt.Sprintf(
					"%s: %s lies above %s in the order of arch_folders_test.go: move what both need into a lower folder, or take it as an argument",
					file.at(spec), imported, folders[from]))
			}
		}

		return violations
	})
}

// checkFolderDocs: whoever opens a folder of internal/ learns what belongs in it.
func checkFolderDocs(whole tree) (violations []string) {
	seen := map[string]bool{}
	for _, pkg := range whole.packages {
		seen[pkg.path] = true
	}

	for _, pkg := range whole.packages {
		for dir := path.Dir(pkg.path); strings.HasPrefix(dir, "internal/"); dir = path.Dir(dir) {
			if !seen[dir] && !slices.Contains(whole.readmes, dir) {
				violations = append(violations, fmt.Sprintf("%s only groups packages, such as %s: say in a README.md what belongs in it", dir, pkg.path))
			}
			seen[dir] = true
		}
	}

	return violations
}

// strayFolders compares the folders of the root and of internal/ with the tree's.
func strayFolders(t *testing.T, root fs.FS) (extra, missing []string) {
	t.Helper()

	missing = slices.Concat(folders, otherFolders)
	skip := skippedFolders(t, root)
	for _, parent := range []string{".", "internal"} {
		entries, err := fs.ReadDir(root, parent)
		if err != nil {
			t.Fatal(err)
		}

		for _, entry := range entries {
			dir := path.Join(parent, entry.Name())
			if i := slices.Index(missing, dir); i >= 0 {
				missing = slices.Delete(missing, i, i+1)
			} else if entry.IsDir() && !skip(dir) {
				extra = append(extra, dir)
			}
		}
	}

	return extra, missing
}

// TestRootIsClosed proves that the root and internal/ have the tree's folders and no others, and that the rule can fail.
func TestRootIsClosed(t *testing.T) {
	extra, missing := strayFolders(t, os.DirFS("."))
	for _, dir := range extra {
		t.Errorf("%s is no folder of the tree: move what it holds into the folder of its job", dir)
	}
	for _, dir := range missing {
		t.Errorf("%s is gone: remove it from arch_folders_test.go and from the tree in CONTRIBUTING.md", dir)
	}

	extra, missing = strayFolders(t, fstest.MapFS{
		".gitignore": {Data: []byte("/demo/\n")}, "demo/node-1/pid": {}, ".git/HEAD": {},
		"jobs/a.go": {}, "internal/job/a.go": {}, "internal/demo/a.go": {},
	})
	if want := []string{"jobs", "internal/demo"}; !slices.Equal(extra, want) {
		t.Errorf("got the extra folders %q, want %q", extra, want)
	}
	if !slices.Contains(missing, "events") || slices.Contains(missing, "internal/job") {
		t.Errorf("got the missing folders %q, want events and not internal/job", missing)
	}
}
