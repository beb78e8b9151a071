package archtest_test

import (
	"go/ast"
	"go/types"
	"path"
	"strings"
	"testing"
)

// mayAssert has the files that may assert to an interface of ours, by the reason.
var mayAssert = map[string]paths{
	"only some kinds of event have a digest in their subject": "events/payload.go events/table.go",
	"net.Conn is not ours to extend":                          "graph/caller_left.go internal/lib/egress/route.go",
}

// checkAssertions: a method that is found by an assertion is silently lost when somebody renames it or wraps its value.
// The interfaces of package events are sum types, which are there to be matched.
func checkAssertions(whole tree) []string {
	ours := ourInterfaces(whole)

	return eachFile(whole, func(file goFile) (violations []string) {
		if file.test || file.generated() || within(file.path, "test") {
			return nil
		}
		for _, files := range mayAssert {
			if files.has(file.path) {
				return nil
			}
		}

		for _, target := range assertedTypes(file) {
			_, anonymous := target.(*ast.InterfaceType)
			if name := qualifiedName(file, target); anonymous || (ours[name] && !strings.HasPrefix(name, "events.")) {
				violations = append(violations, file.at(target)+": put the methods of "+types.ExprString(target)+
					" into the interface that the value has, or say in arch_assertions_test.go why they cannot be there")
			}
		}

		return violations
	})
}

// ourInterfaces returns names such as "internal/channel.Channel".
func ourInterfaces(whole tree) map[string]bool {
	found := map[string]bool{}
	for _, pkg := range whole.packages {
		for _, file := range pkg.files {
			for node := range ast.Preorder(file.ast) {
				if spec, is := node.(*ast.TypeSpec); is && !file.isTestFile() {
					_, found[pkg.path+"."+spec.Name.Name] = spec.Type.(*ast.InterfaceType)
				}
			}
		}
	}

	return found
}

// qualifiedName spells a type as ourInterfaces does.
func qualifiedName(file goFile, typ ast.Expr) string {
	pkg, name, imported := strings.Cut(types.ExprString(typ), ".")
	if !imported {
		return path.Dir(file.path) + "." + pkg
	}
	for imp := range file.imports() {
		if file.calledAs(imp) == pkg {
			return strings.TrimPrefix(imp, module+"/") + "." + name
		}
	}

	return ""
}

// assertedTypes returns the types of a file's assertions and type switches, less the assertions on what a context
// or reflection returns. It may also return the values of other switches.
func assertedTypes(file goFile) (targets []ast.Expr) {
	for node := range ast.Preorder(file.ast) {
		switch node := node.(type) {
		case *ast.CaseClause:
			targets = append(targets, node.List...)
		case *ast.TypeAssertExpr:
			value := types.ExprString(node.X)
			if node.Type != nil && !strings.Contains(value, ".Value(") && !strings.HasSuffix(value, ".Interface()") {
				targets = append(targets, node.Type)
			}
		}
	}

	return targets
}

// TestAssertions proves that no assertion stands in for a method, and that the rule can fail.
func TestAssertions(t *testing.T) {
	for _, violation := range checkAssertions(loadTree(t)) {
		t.Error(violation)
	}

	found := checkAssertions(synthetic(t, map[string]string{
		"events/a.go":           `package events; type CursorEvent interface{}`,
		"internal/channel/a.go": `package channel; type Finder interface{}; type Post struct{}; var a, b = x.(Finder), x.(Post)`,
		"internal/turn/a.go": `package turn; import ("io"; "` + module + `/events"; c "` + module + `/internal/channel")
			var a, b, d = x.(interface{ M() }), ctx.Value(key).(c.Finder), x.(events.CursorEvent)
			func f() { switch x.(type) { case io.Closer, c.Finder: } }`,
	}))
	if len(found) != 3 {
		t.Errorf("got %q, want three objections", found)
	}
}
