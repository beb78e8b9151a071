package sdkcheck_test

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// A catalog has the models that the SDKs name, each with its notice of deprecation, or "" if it is current.
type catalog map[string]string

func sdkCatalog(t *testing.T) catalog {
	t.Helper()

	models := catalog{}
	models.read(t, "github.com/anthropics/anthropic-sdk-go", "message.go", "Model")
	models.read(t, "github.com/openai/openai-go/v3", "shared/shared.go", "ChatModel")

	return models
}

// read adds the constants of one type. It parses the SDK's source, because only comments say what is deprecated.
func (c catalog) read(t *testing.T, module, file, typeName string) {
	t.Helper()

	dir, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}", module).Output()
	if err != nil {
		t.Fatalf("go list %s: %v", module, err)
	}

	file = filepath.Join(strings.TrimSpace(string(dir)), file)
	source, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments)
	if err != nil {
		t.Fatal(err)
	}

	before := len(c)
	for node := range ast.Preorder(source) {
		spec, is := node.(*ast.ValueSpec)
		if !is || fmt.Sprint(spec.Type) != typeName || len(spec.Values) != 1 {
			continue
		}

		if name, is := spec.Values[0].(*ast.BasicLit); is {
			_, notice, _ := strings.Cut(spec.Doc.Text(), "Deprecated:")
			c[strings.Trim(name.Value, `"`)] = strings.Join(strings.Fields(notice), " ")
		}
	}

	if len(c) == before {
		t.Fatalf("%s has no constants of type %s: find where the SDK lists its models now", file, typeName)
	}
}

var (
	// modelName needs a hyphen, since a name such as o1 may as well be an order's.
	modelName = regexp.MustCompile(`\b[a-z0-9]+-[a-z0-9]+([.-][a-z0-9]+)*`)
	// claudeModel tells a model from a program such as claude-code.
	claudeModel = regexp.MustCompile(`^claude-([a-z]+-)?\d`)
)

// objection says why readers should not be given a name, or returns "".
func (c catalog) objection(name string) string {
	notice, listed := c[name]
	if !listed && claudeModel.MatchString(name) {
		return "Anthropic's SDK does not list it, so it is retired, misspelled, or newer than the SDK in go.mod."
	}

	return notice
}

var (
	// Go files count for their help texts and templates.
	textExtensions = []string{".md", ".yaml", ".yml", ".json", ".txt", ".tmpl", ".sh", ".py", ".ts", ".mts", ".mjs", ".tsx", ".go"}
	// These record the past, or are not written by us.
	skipped = []string{"CHANGELOG.md", "testdata", "node_modules", "dist", "data", "bin", ".git", ".cache", ".venv"}
)

// retiredNames lists the places in a source tree that name a model which is not current.
func retiredNames(t *testing.T, root fs.FS, models catalog) (found []string) {
	t.Helper()

	err := fs.WalkDir(root, ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}

		skip := slices.Contains(skipped, entry.Name()) || strings.HasSuffix(file, "_test.go")
		if skip && entry.IsDir() {
			return fs.SkipDir
		}
		if skip || entry.IsDir() || !slices.Contains(textExtensions, path.Ext(file)) {
			return nil
		}

		text, err := fs.ReadFile(root, file)
		if err != nil {
			return err
		}

		for i, line := range strings.Split(string(text), "\n") {
			for _, name := range modelName.FindAllString(line, -1) {
				if why := models.objection(name); why != "" {
					found = append(found, fmt.Sprintf("%s:%d: replace %s: %s", file, i+1, name, why))
				}
			}
		}

		return nil
	})
	if err != nil {
		t.Fatal(err)
	}

	return found
}

// A deprecated model is refused before its last day, so that the result does not depend on the date.
func TestDocsNameCurrentModels(t *testing.T) {
	root := os.DirFS("../../..")
	if _, err := fs.Stat(root, "examples"); err != nil {
		t.Fatalf("not the root of the repository: %v", err)
	}

	for _, place := range retiredNames(t, root, sdkCatalog(t)) {
		t.Error(place)
	}
}

func TestRetiredNamesAreFound(t *testing.T) {
	root := fstest.MapFS{
		"CHANGELOG.md":    {Data: []byte("claude-sonnet-4-5")},
		"README.md":       {Data: []byte("Run claude-code or gpt-oss.\nUse claude-sonnet-4-5.")},
		"examples/a.yaml": {Data: []byte("{name: claude-3-opus-20240229}")},
	}
	want := []string{"README.md:2: replace claude-sonnet-4-5:", "examples/a.yaml:1: replace claude-3-opus-20240229:"}

	if got := retiredNames(t, root, sdkCatalog(t)); !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("got %q, want %q", got, want)
	}
}
