package archtest_test

import (
	"fmt"
	"go/ast"
	"slices"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
)

// checkStreamLists: a second list of streams misses the next stream that is added.
func checkStreamLists(whole tree) []string {
	return eachFile(whole, func(file goFile) (violations []string) {
		if file.isTestFile() {
			return nil
		}
		ast.Inspect(file.ast, func(node ast.Node) bool {
			list, is := node.(*ast.CompositeLit)
			if is && len(slices.DeleteFunc(slices.Clone(list.Elts), func(e ast.Expr) bool { return !namesStream(e) })) > 1 {
				violations = append(violations, fmt.Sprintf("%s: a list of streams: derive it from the table in events/streams", file.at(list)))
			}
			return true
		})
		return violations
	})
}

func namesStream(e ast.Expr) bool {
	var name string
	switch e := e.(type) {
	case *ast.CallExpr: // a conversion
		return len(e.Args) == 1 && namesStream(e.Args[0])
	case *ast.SelectorExpr:
		return namesStream(e.Sel)
	case *ast.Ident:
		if rest, ok := strings.CutPrefix(e.Name, "Stream"); ok {
			name = strings.ToUpper(rest)
		}
	case *ast.BasicLit:
		name, _ = strconv.Unquote(e.Value)
	}
	return slices.Contains(streams.Strings(streams.All()), name)
}

// checkToolLevels: each tool of ours declares its feature level.
func checkToolLevels(whole tree) []string {
	constants := map[string]ast.Expr{} // by package.Name
	eachFile(whole, func(file goFile) []string {
		ast.Inspect(file.ast, func(node ast.Node) bool {
			if spec, is := node.(*ast.ValueSpec); is && len(spec.Names) == 1 && len(spec.Values) == 1 {
				constants[file.ast.Name.Name+"."+spec.Names[0].Name] = spec.Values[0]
			}
			_, local := node.(*ast.FuncDecl)
			return !local
		})
		return nil
	})
	return eachFile(whole, func(file goFile) (violations []string) {
		ast.Inspect(file.ast, func(node ast.Node) bool {
			if call, is := node.(*ast.CallExpr); is && !file.test && makesTool(file, call.Fun) {
				if field, is := call.Args[0].(*ast.SelectorExpr); is && field.Sel.Name == "Name" {
					return true // it wraps a tool that was made elsewhere
				}
				name := constantText(constants, file.ast.Name.Name, call.Args[0])
				if _, ok := level.Declared(level.Tool, name); !ok {
					violations = append(violations, fmt.Sprintf(
						"%s: name the tool with a constant, and declare `tool %s` in the next release's level: see go doc ./events/level", file.at(call), name))
				}
			}
			return true
		})
		return violations
	})
}

func makesTool(file goFile, fun ast.Expr) bool {
	switch fun := fun.(type) {
	case *ast.IndexExpr:
		return makesTool(file, fun.X)
	case *ast.Ident:
		return fun.Name == "New" && file.dir() == toolPackage
	case *ast.SelectorExpr:
		return fun.Sel.Name == "New" && fmt.Sprint(fun.X) == file.calledAs(module+"/"+toolPackage)
	}
	return false
}

func constantText(constants map[string]ast.Expr, pkg string, e ast.Expr) (text string) {
	switch e := e.(type) {
	case *ast.BasicLit:
		text, _ = strconv.Unquote(e.Value)
	case *ast.Ident:
		text = constantText(constants, pkg, constants[pkg+"."+e.Name])
	case *ast.SelectorExpr:
		text = constantText(constants, fmt.Sprint(e.X), e.Sel)
	}
	return text
}
