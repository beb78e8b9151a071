package archtest_test

import (
	"fmt"
	"go/ast"
	"path"
	"regexp"
	"slices"
	"strings"
)

// capability matches the name of a capability in an identifier or a string, but not "theState".
var capability = regexp.MustCompile(`Slack|Estate|Sandbox|\b(slack|estate|sandbox)`)

// checkCoreWiring: what runs seats and duties knows capabilities only as modules.
func checkCoreWiring(whole tree) []string {
	core := []string{"process/module.go", "process/parts.go", "process/duties.go", "process/api.go", "process/wire_preflight.go"}
	return eachFile(whole, func(file goFile) (violations []string) {
		if file.test || !slices.Contains(core, file.path) && file.folder() != "internal/agent/preflight" {
			return nil
		}
		ast.Inspect(file.ast, func(node ast.Node) bool {
			var text string
			switch node := node.(type) {
			case *ast.Ident:
				text = node.Name
			case *ast.BasicLit:
				text = node.Value
			}
			if capability.MatchString(text) {
				violations = append(violations, fmt.Sprintf("%s: %s names a capability: set a field of its module instead", file.at(node), text))
			}
			return true
		})
		return violations
	})
}

// checkChannels: the rest of the program reaches Slack through internal/channel.
func checkChannels(whole tree) []string {
	may := []string{"process/wire_slack.go", "internal/cli/slack_cmd.go"}
	return eachFile(whole, func(file goFile) []string {
		if spec, imports := file.imports()[module+"/internal/channel/slack"]; imports && !file.test && !slices.Contains(may, file.path) {
			return []string{fmt.Sprintf("%s: only its wiring and its command import internal/channel/slack: use internal/channel", file.at(spec))}
		}
		return nil
	})
}

// checkModules: each process/wire_*.go makes one module, no other file makes any, and Assemble lists them all.
func checkModules(whole tree) []string {
	listed := eachFile(whole, listedModules)
	return eachFile(whole, func(file goFile) []string {
		if file.test || path.Dir(file.path) != "process" {
			return nil
		}
		var makers []string
		for _, decl := range file.ast.Decls {
			if f, is := decl.(*ast.FuncDecl); is && f.Type.Results.NumFields() == 1 && isNamed(f.Type.Results.List[0].Type, "module") {
				makers = append(makers, f.Name.Name)
			}
		}
		want := 0
		if strings.HasPrefix(file.path, "process/wire_") {
			want = 1
		}
		switch {
		case len(makers) != want:
			return []string{fmt.Sprintf("%s: %d functions return a module, want %d: each module has a wire_*.go of its own", file.path, len(makers), want)}
		case want == 1 && !slices.Contains(listed, makers[0]):
			return []string{fmt.Sprintf("%s: add %s to the list of modules in Assemble", file.path, makers[0])}
		}
		return nil
	})
}

// listedModules returns the methods that are called in the list of process/node.go.
func listedModules(file goFile) (names []string) {
	if file.path != "process/node.go" {
		return nil
	}
	ast.Inspect(file.ast, func(node ast.Node) bool {
		if list, is := node.(*ast.CompositeLit); is && isNamed(list.Type, "modules") {
			for _, element := range list.Elts {
				if call, is := element.(*ast.CallExpr); is {
					if method, is := call.Fun.(*ast.SelectorExpr); is {
						names = append(names, method.Sel.Name)
					}
				}
			}
		}
		return true
	})
	return names
}

func isNamed(e ast.Expr, name string) bool {
	ident, is := e.(*ast.Ident)
	return is && ident.Name == name
}

// checkBorrowing: leases are claimed by the host, by the runner of duties and by borrow.Seat. Another claim of a seat
// would have to repeat the protocol gate, the time limit and the release.
func checkBorrowing(whole tree) []string {
	return eachFile(whole, func(file goFile) (violations []string) {
		if file.test || slices.Contains([]string{"seat", "bench"}, file.folder()) || file.path == "duty/runner.go" || file.path == "internal/fleet/borrow/borrow.go" {
			return nil
		}
		claims := file.uses(module+"/commands", "Claim")
		ast.Inspect(file.ast, func(node ast.Node) bool {
			if literal, is := node.(*ast.CompositeLit); is {
				if name, is := literal.Type.(*ast.SelectorExpr); is && slices.Contains(claims, name) {
					violations = append(violations, fmt.Sprintf("%s: claims a lease: use borrow.Seat for a seat's, and duty.Runner.Hold for a worker's", file.at(node)))
				}
			}
			return true
		})
		return violations
	})
}
