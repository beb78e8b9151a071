package mutation_test

import (
	"fmt"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

var (
	testFunc = regexp.MustCompile(`(?m)^func (Test\w*)\(\w+ \*testing\.T\)`)
	quoted   = regexp.MustCompile(`"([\w-]+)"`)
)

// submatches returns what the first group of re matches in the test files of the fault's packages.
func (f fault) submatches(root fs.FS, re *regexp.Regexp) (all []string, err error) {
	for pkg := range strings.SplitSeq(f.pkg, ",") {
		files, err := fs.Glob(root, path.Join(pkg, "*_test.go"))
		if err != nil {
			return nil, err
		}
		for _, file := range files {
			text, err := fs.ReadFile(root, file)
			if err != nil {
				return nil, err
			}
			for _, m := range re.FindAllSubmatch(text, -1) {
				all = append(all, string(m[1]))
			}
		}
	}
	return all, nil
}

// findTests returns an error unless each alternative of the fault's pattern names a test.
// Subtests exist only at run time, so a story or a string in the tests must bear their name.
func (f fault) findTests(root fs.FS) error {
	tests, err := f.submatches(root, testFunc)
	if err != nil {
		return err
	}
	subtests, err := f.submatches(root, quoted)
	if err != nil {
		return err
	}
	stories, err := fs.Glob(root, "testdata/stories/*.story")
	if err != nil {
		return err
	}
	for _, story := range stories {
		subtests = append(subtests, strings.TrimSuffix(path.Base(story), ".story"))
	}
	for alternative := range strings.SplitSeq(f.tests, "|") {
		names := tests
		for element := range strings.SplitSeq(alternative, "/") {
			re, err := regexp.Compile(element)
			if err != nil {
				return fmt.Errorf("write each alternative of %s in full: %w", f.tests, err)
			}
			if !slices.ContainsFunc(names, re.MatchString) {
				return fmt.Errorf("no test in %s matches %s; name the test that catches the fault now", f.pkg, alternative)
			}
			names = subtests
		}
	}
	return nil
}

// TestFindTests proves that a fault whose test was renamed, moved or removed is noticed without a run.
func TestFindTests(t *testing.T) {
	root := fstest.MapFS{
		"a/a_test.go":                 {Data: []byte("func TestOne(t *testing.T) { t.Run(\"sub\", nil) }\n// func TestGone(t *testing.T)\n")},
		"b/b_test.go":                 {Data: []byte("func TestTwo(t *testing.T) {}\nfunc TestMain(m *testing.M) {}\n")},
		"testdata/stories/tale.story": {},
	}
	for _, c := range []struct {
		pkg, tests string
		found      bool
	}{
		{"./a", "^TestOne$", true},
		{"./a", "TestOne/sub", true},
		{"./a", "TestOne/tale", true},
		{"./a,./b", "One|Two", true},
		{"./a", "One|Two", false},
		{"./a", "TestOne/other", false},
		{"./a", "TestGone", false},
		{"./b", "TestMain", false},
		{"./c", "Test", false},
		{"./a", "Test(One|Two)", false},
	} {
		if err := (fault{pkg: c.pkg, tests: c.tests}).findTests(root); (err == nil) != c.found {
			t.Errorf("%s %s: got %v, want found = %v", c.pkg, c.tests, err, c.found)
		}
	}
}
