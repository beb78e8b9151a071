package archtest_test

import (
	"fmt"
	"go/ast"
	"go/types"
	"regexp"
	"slices"
	"strings"
)

// capability matches the name of a capability in an identifier or a string, but not "theState".
var capability = regexp.MustCompile(`Slack|Estate|Sandbox|\b(slack|estate|sandbox)`)

const coreWiring paths = `internal/node/module.go internal/node/worker.go internal/node/parts.go internal/node/duties.go
	internal/node/api.go internal/node/wire_preflight.go internal/agent/runner/preflight/...`

// checkCoreWiring: what runs seats and duties knows capabilities only as modules.
func checkCoreWiring(whole tree) []string {
	return eachFile(whole, func(file goFile) (violations []string) {
		if file.test || !coreWiring.has(file.path) {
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

const (
	slackPackage       = "internal/channel/slack"
	slackUsers   paths = "internal/node/wire_slack.go cmd/node/cli/slack_cmd.go"
)

// checkChannels: the rest of the program reaches Slack through internal/channel.
func checkChannels(whole tree) []string {
	return eachFile(whole, func(file goFile) []string {
		if spec, imports := file.imports()[module+"/"+slackPackage]; imports && !file.test && !slackUsers.has(file.path) {
			return []string{fmt.Sprintf("%s: only its wiring and its command import internal/channel/slack: use internal/channel", file.at(spec))}
		}
		return nil
	})
}

// checkModules: each internal/node/wire_*.go makes one module, no other file makes any, and Node.wire calls them all.
func checkModules(whole tree) []string {
	listed := eachFile(whole, listedModules)
	return eachFile(whole, func(file goFile) []string {
		if file.test || file.dir() != nodePackage {
			return nil
		}
		var makers []string
		for _, decl := range file.ast.Decls {
			if f, is := decl.(*ast.FuncDecl); is && returnsModule(f) {
				makers = append(makers, f.Name.Name)
			}
		}
		want := 0
		if strings.HasPrefix(file.path, nodePackage+"/wire_") {
			want = 1
		}
		switch {
		case len(makers) != want:
			return []string{fmt.Sprintf("%s: %d functions return a module, want %d: each module has a wire_*.go of its own", file.path, len(makers), want)}
		case want == 1 && !slices.Contains(listed, makers[0]):
			return []string{fmt.Sprintf("%s: call %s in internal/node/wire.go, and list its module there", file.path, makers[0])}
		}
		return nil
	})
}

func returnsModule(f *ast.FuncDecl) bool {
	return f.Type.Results != nil && slices.ContainsFunc(f.Type.Results.List, func(r *ast.Field) bool { return isNamed(r.Type, "module") })
}

// listedModules returns the methods that internal/node/wire.go calls. The compiler refuses a module that is made and not used.
func listedModules(file goFile) (names []string) {
	if file.path != "internal/node/wire.go" {
		return nil
	}
	ast.Inspect(file.ast, func(node ast.Node) bool {
		if call, is := node.(*ast.CallExpr); is {
			if method, is := call.Fun.(*ast.SelectorExpr); is {
				names = append(names, method.Sel.Name)
			}
		}
		return true
	})
	return names
}

// coreFields are all named fields of node.Node. Every module may use them, so no module makes one.
var coreFields = []string{
	"self", "modules", "exposed", "mail", "logClock", "gate", "shell", "cursors", "bus", "feed", "foreign", "roster", "inboxes", "pauses",
	"host", "duties", "operator", "failing", "twin", "stay", "seenSecrets", "unreadSecrets",
}

// checkModuleNeeds: what a module needs of another is an argument of its function, and what it adds to turns is in the
// module that it returns.
func checkModuleNeeds(whole tree) []string {
	return eachFile(whole, func(file goFile) (violations []string) {
		if file.test || file.dir() != nodePackage {
			return nil
		}
		object := func(node ast.Node, why string) { violations = append(violations, file.at(node)+": "+why) }
		wiring := strings.HasPrefix(file.path, nodePackage+"/wire")
		workers := file.uses(module+"/"+turnPackage, "Worker")
		ast.Inspect(file.ast, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.TypeSpec:
				for _, name := range fieldsOfNode(node) {
					if !slices.Contains(coreFields, name.Name) {
						object(name, "a new field of Node: return it from its module's function, and pass it on in internal/node/wire.go")
					}
				}
			case *ast.StarExpr:
				if worker, is := node.X.(*ast.SelectorExpr); is && slices.Contains(workers, worker) && file.path != "internal/node/worker.go" {
					object(node, "only internal/node/worker.go handles the worker: return hooks in module.worker")
				}
			case *ast.SelectorExpr:
				if node.Sel.Name == "exposed" && file.path != "internal/node/node.go" && file.path != "internal/node/wire.go" {
					object(node, "Node.exposed is for Node's exported methods: take what you need as an argument")
				}
			case *ast.AssignStmt:
				if wiring && file.path != "internal/node/wire.go" && slices.ContainsFunc(node.Lhs, isFieldOfNode) {
					object(node, "a module sets a field of Node: return the value instead")
				}
			}
			return true
		})
		return violations
	})
}

// fieldsOfNode returns the named fields of a struct that is called Node.
func fieldsOfNode(spec *ast.TypeSpec) (names []*ast.Ident) {
	if s, is := spec.Type.(*ast.StructType); is && spec.Name.Name == "Node" {
		for _, field := range s.Fields.List {
			names = append(names, field.Names...)
		}
	}
	return names
}

var nodeField = regexp.MustCompile(`^(\w+\.)?n\.`)

func isFieldOfNode(e ast.Expr) bool { return nodeField.MatchString(types.ExprString(e)) }

// checkReadingUp: graph answers callers of the API. The node fills in its Deps and serves it, and reads through the
// packages below it.
func checkReadingUp(whole tree) []string {
	return eachFile(whole, func(file goFile) (violations []string) {
		if file.test || file.dir() != nodePackage {
			return nil
		}
		found := file.uses(module+"/graph", "Intake")
		deps := file.uses(module+"/graph", "Deps")
		ast.Inspect(file.ast, func(node ast.Node) bool {
			switch node := node.(type) {
			case *ast.StarExpr: // a module's api fills in a *graph.Deps
				deps = slices.DeleteFunc(deps, func(d *ast.SelectorExpr) bool { return d == node.X })
			case *ast.SelectorExpr:
				if node.Sel.Name == "apiDeps" {
					deps = append(deps, node)
				}
			}
			return true
		})
		if file.path != "internal/node/api.go" {
			found = append(found, deps...)
		}
		for _, use := range found {
			violations = append(violations, fmt.Sprintf("%s: %s reads through graph: use the package of internal/mail or internal/job that graph uses", file.at(use), types.ExprString(use)))
		}
		return violations
	})
}

func isNamed(e ast.Expr, name string) bool {
	ident, is := e.(*ast.Ident)
	return is && ident.Name == name
}

const claimers paths = "internal/fleet/seat/... internal/fleet/duty/runner.go internal/fleet/borrow/borrow.go test/bench/..."

// checkBorrowing: leases are claimed by the host, by the runner of duties and by borrow.Seat. Another claim of a seat
// would have to repeat the protocol gate, the time limit and the release.
func checkBorrowing(whole tree) []string {
	return eachFile(whole, func(file goFile) (violations []string) {
		if file.test || claimers.has(file.path) {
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
