package archtest_test

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// paths names packages or files, separated by white space. As for the go command, "graph" is one package, and
// "graph/..." is that package and all below it.
type paths string

func (p paths) has(name string) bool {
	for pattern := range strings.FieldsSeq(string(p)) {
		dir, below := strings.CutSuffix(pattern, "/...")
		if pattern == name || pattern == everything || (below && within(name, dir)) {
			return true
		}
	}

	return false
}

const everything = "..."

func within(name, dir string) bool { return name == dir || strings.HasPrefix(name, dir+"/") }

// The packages that several rules are about.
const (
	nodePackage   = "internal/node"
	toolPackage   = "internal/agent/tool"
	turnPackage   = "internal/turn"
	runnerPackage = "internal/agent/runner"
)

// tree is what the rules look at. Paths are relative to the root of the module
// and use slashes.
type tree struct {
	packages     []goPackage
	otherModules []goPackage // those under another go.mod, which need only a package comment
	texts        []textFile
	readmes      []string // the folders that have a README.md
}

type goPackage struct {
	path  string // "internal/broker/natstest"
	files []goFile
}

type goFile struct {
	path string
	test bool // _test.go, or any file of a package that only tests import
	fset *token.FileSet
	ast  *ast.File
}

// textFile is a source file of any language, for the rules about size.
type textFile struct {
	path      string
	lines     int // without blank lines and comments
	generated bool
}

// loadedTree saves each test seconds of parsing. The tests only read it, and none runs in parallel.
var loadedTree *tree

// loadTree reads the source files of all build tags.
func loadTree(t *testing.T) tree {
	t.Helper()
	if loadedTree != nil {
		return *loadedTree
	}

	root := os.DirFS(".")
	skip := skippedFolders(t, root)
	sources := map[string]string{}
	err := fs.WalkDir(root, ".", func(name string, entry fs.DirEntry, err error) error {
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return nil // a running test's or build's own file, gone again
		case err != nil:
			return err
		case entry.IsDir() && name != "." && skip(name):
			return fs.SkipDir
		case entry.Name() == "README.md" || (entry.Name() == "go.mod" && name != "go.mod"):
			sources[name] = ""
		case !entry.IsDir() && slices.Contains(sourceExt, path.Ext(name)):
			source, err := fs.ReadFile(root, name)
			if err != nil {
				return err
			}
			sources[name] = string(source)
		}

		return nil
	})
	if err != nil {
		t.Fatal(err)
	}

	loadedTree = new(newTree(t, sources))

	return *loadedTree
}

// skippedFolders tells the folders that hold no source of ours. Among them are those of the root that git ignores,
// which builds and the commands of the manual create.
func skippedFolders(t *testing.T, root fs.FS) func(dir string) bool {
	t.Helper()

	gitignore, err := fs.ReadFile(root, ".gitignore")
	if err != nil {
		t.Fatal(err)
	}
	ignored := strings.Fields(string(gitignore))

	return func(dir string) bool {
		name := path.Base(dir)
		return strings.HasPrefix(name, ".") || name == "node_modules" || name == "dist" || slices.Contains(ignored, "/"+dir+"/")
	}
}

// newTree builds a tree from the texts of files, by their paths.
func newTree(t *testing.T, sources map[string]string) (whole tree) {
	t.Helper()

	var modules paths
	byFolder := map[string][]goFile{}
	for _, name := range slices.Sorted(maps.Keys(sources)) {
		dir := path.Dir(name)
		switch path.Base(name) {
		case "README.md":
			whole.readmes = append(whole.readmes, dir)
		case "go.mod":
			modules += paths(" " + dir + "/...")
		default:
			whole.texts = append(whole.texts, newTextFile(name, sources[name]))
		}

		if path.Ext(name) == ".go" && !strings.Contains("/"+name, "/testdata/") {
			file, err := parseFile(name, sources[name])
			if err != nil {
				t.Fatal(err)
			}
			byFolder[dir] = append(byFolder[dir], file)
		}
	}

	for _, dir := range slices.Sorted(maps.Keys(byFolder)) {
		if pkg := (goPackage{dir, byFolder[dir]}); modules.has(pkg.path) {
			whole.otherModules = append(whole.otherModules, pkg)
		} else {
			whole.packages = append(whole.packages, pkg)
		}
	}

	return whole
}

func parseFile(name, source string) (goFile, error) {
	fset := token.NewFileSet()
	parsed, err := parser.ParseFile(fset, name, source, parser.ParseComments|parser.SkipObjectResolution)
	if err != nil {
		return goFile{}, err
	}
	test := strings.HasSuffix(name, "_test.go") || isTestHelper(path.Dir(name))
	return goFile{path: name, test: test, fset: fset, ast: parsed}, nil
}

// isTestHelper tells packages named for what they give a test (natstest). The command retest is none.
func isTestHelper(path string) bool {
	return strings.HasSuffix(path, "test") && path != "test" && path != "test/retest"
}

var (
	sourceExt       = []string{".go", ".ts", ".tsx", ".sh"}
	slashComment    = regexp.MustCompile(`^(//|/\*|\*( |/|$))`)
	hashComment     = regexp.MustCompile(`^#`)
	generatedMarker = regexp.MustCompile(`(?m)^(//|/\*|#) .*(Code generated .* DO NOT EDIT|@generated)`)
)

func newTextFile(path, source string) textFile {
	head := source
	if len(head) > 1024 {
		head = head[:1024]
	}
	return textFile{path: path, lines: linesOfCode(path, source), generated: generatedMarker.MatchString(head)}
}

// linesOfCode counts the lines that are neither blank nor a comment. It knows a comment by how its line begins.
func linesOfCode(file, source string) (count int) {
	comment := slashComment
	if path.Ext(file) == ".sh" {
		comment = hashComment
	}

	for line := range strings.Lines(source) {
		line = strings.TrimSpace(line)
		if line != "" && !comment.MatchString(line) {
			count++
		}
	}

	return count
}

// dir is the path of the file's package.
func (f goFile) dir() string { return path.Dir(f.path) }

// owner is dir, except that a test helper such as internal/broker/natstest belongs to the package above it.
func (f goFile) owner() string {
	if isTestHelper(f.dir()) {
		return path.Dir(f.dir())
	}

	return f.dir()
}

func (f goFile) isTestFile() bool { return strings.HasSuffix(f.path, "_test.go") }

func (f goFile) generated() bool { return ast.IsGenerated(f.ast) }

// at is where a node stands, for messages.
func (f goFile) at(node ast.Node) string { return f.fset.Position(node.Pos()).String() }

// imports are the import paths of a file with the specs they come from.
func (f goFile) imports() map[string]*ast.ImportSpec {
	found := map[string]*ast.ImportSpec{}
	for _, spec := range f.ast.Imports {
		if path, err := strconv.Unquote(spec.Path.Value); err == nil {
			found[path] = spec
		}
	}
	return found
}

// calledAs is the name a file knows an imported package by, "" when it does not
// import it. An import renamed to escape a rule is still seen.
func (f goFile) calledAs(path string) string {
	spec, imported := f.imports()[path]
	switch {
	case !imported:
		return ""
	case spec.Name != nil:
		return spec.Name.Name
	default:
		return path[strings.LastIndex(path, "/")+1:]
	}
}

// uses finds every mention of path.name, called or passed on as a value.
func (f goFile) uses(path string, names ...string) []*ast.SelectorExpr {
	local := f.calledAs(path)
	if local == "" {
		return nil
	}
	var found []*ast.SelectorExpr
	ast.Inspect(f.ast, func(node ast.Node) bool {
		if selector, is := node.(*ast.SelectorExpr); is && slices.Contains(names, selector.Sel.Name) {
			if ident, is := selector.X.(*ast.Ident); is && ident.Name == local {
				found = append(found, selector)
			}
		}
		return true
	})
	return found
}
