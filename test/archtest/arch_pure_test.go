package archtest_test

import (
	"fmt"
	"go/ast"
	"strings"
)

// pure are the packages that decide and fold: values in, values out. Whatever
// they are fed must give the same answer on every machine and for ever, since
// who holds a seat is recomputed from the log by every reader.
const pure paths = `events/... aggregates/... sagas/... projections/...
	internal/broker/election internal/broker/resize internal/broker/vitals internal/mail/explain internal/mail/outcome
	internal/lib/errcode internal/lib/lazy internal/lib/plainjson internal/lib/shorten internal/lib/timing`

// impure are standard packages that reach outside the arguments.
const impure paths = "context os/... net/... log/... math/rand/... crypto/rand syscall/... runtime/... testing/..."

// impureImports are the exceptions: a pure package, and its one import that is not pure.
var impureImports = map[string]string{
	"internal/lib/lazy":     "testing",             // in a test it compiles each pattern at once
	"internal/mail/explain": "internal/mail/steps", // the types of a turn's record lie beside its store
	"internal/mail/outcome": "internal/mail/steps",
	"projections/knowledge": "internal/lib/textsearch", // it breaks words with libraries
}

// clockless packages may read files, but like the pure ones they ask no clock and start no goroutine.
// needsClock are the exceptions in their folders.
const (
	clockless paths = `internal/config/... internal/history/audit/... internal/history/erase/... internal/history/archive/evidence
		internal/memory/learning internal/agent/tool/approval internal/agent/tool/rules internal/lib/textsearch
		graph/adapter internal/agent/llm/answer internal/agent/llm/chatstyle internal/agent/llm/modeltext
		internal/agent/llm/toolresult internal/broker/damage internal/broker/fleetstate internal/broker/peer internal/broker/prune
		internal/broker/spool internal/channel/dialogue internal/fleet/borrow internal/fleet/certs internal/fleet/component
		internal/fleet/restart internal/history/rehearsal/cases internal/job/forgetext internal/job/lostcalls
		internal/lib/bodylimit internal/lib/charsets internal/lib/coalesce internal/lib/display internal/lib/durable
		internal/lib/exitcode internal/lib/health internal/lib/hostlist internal/lib/maildomain internal/lib/reload
		internal/lib/units internal/lib/visible internal/mail/attach internal/mail/flags internal/mail/preview
		internal/node/metrics`
	needsClock paths = `internal/config/nodeconfig internal/config/rest internal/config/secret/... internal/config/statedir
		internal/history/erase/eraser`
)

// checkPureImports: what a pure package computes depends on its arguments only.
func checkPureImports(whole tree) []string {
	return eachFile(whole, func(file goFile) (violations []string) {
		if file.test || !pure.has(file.dir()) {
			return nil
		}

		for importPath, spec := range file.imports() {
			imported, ours := strings.CutPrefix(importPath, module+"/")
			banned := impure.has(importPath) || isLibrary(importPath) || (ours && !pure.has(imported))

			if banned && impureImports[file.dir()] != imported {
				violations = append(violations, fmt.Sprintf(
					"%s: %s is pure and may not import %s: every reader must compute the same from the same events; take the value as an argument",
					file.at(spec), file.dir(), imported))
			}
		}

		return violations
	})
}

// inShell says whether a file may ask the clock and start goroutines.
func inShell(file goFile) bool {
	dir := file.dir()
	return file.test || needsClock.has(dir) || (!pure.has(dir) && !clockless.has(dir))
}

// checkGoStatements: goroutines only where somebody waits for them.
func checkGoStatements(whole tree) []string {
	return eachFile(whole, func(file goFile) []string {
		if inShell(file) {
			return nil
		}
		var violations []string
		ast.Inspect(file.ast, func(node ast.Node) bool {
			if statement, is := node.(*ast.GoStmt); is {
				violations = append(violations, fmt.Sprintf(
					"%s: go statement in %s: goroutines belong to the shell, which owns them and waits for them", file.at(statement), file.dir()))
			}
			return true
		})
		return violations
	})
}

// checkClock: time comes into the core as a value.
func checkClock(whole tree) []string {
	return eachFile(whole, func(file goFile) []string {
		if inShell(file) {
			return nil
		}
		var violations []string
		for _, use := range file.uses("time", "Now", "Since", "Until", "After", "AfterFunc", "Tick", "NewTimer", "NewTicker") {
			violations = append(violations, fmt.Sprintf(
				"%s: time.%s in %s: no clock decides anything outside the shell; take the time or the elapsed duration as an argument",
				file.at(use), use.Sel.Name, file.dir()))
		}
		return violations
	})
}
