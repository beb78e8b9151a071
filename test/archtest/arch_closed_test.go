package archtest_test

import (
	"fmt"
	"go/ast"
	"go/types"
	"path"
	"slices"
	"strings"
)

// closedStructs get no more exported fields. Each has the package that takes its new hooks, and the fields that it has.
var closedStructs = map[string]struct{ hooks, fields string }{
	"turn.Worker": {"internal/turn/turnhooks", `
		Subjects Admission Cursors Ledger Agents Tools Memory Runs Send Unrecorded SecondKey FromChannel Parked
		Refresh Documents Takes Log GiveBack Observe Scope Requesters Files Records Erasures Blocked Jobs Ready
		Concurrency Limits Around Deliver FleetTTL SinceTenure Hooks`},
	"graph.Deps": {"graph/apihooks", `
		Attachments Node Self LeaseTTL Subjects Views Leases Company Mail Inboxes Completions Schedules Host
		Readiness Events Feed Operator Mailboxes Memories Transcripts Jobs Usage Estate Loads Records Posts
		Previews Eraser Conversations Blocks Flags Duties Ping Rules Rehearsals Tokens Hosts SignedIn Level
		Posture Integrations Backup ExportSender NextErasure NewestCompany LogServers ReadOnly SpoolDir Ended Now
		Log Hooks`},
}

// checkClosedStructs: an exported field of a released struct must be kept for good, even if only the node sets it.
func checkClosedStructs(whole tree) []string {
	return eachFile(whole, func(file goFile) (violations []string) {
		for node := range ast.Preorder(file.ast) {
			spec, is := node.(*ast.TypeSpec)
			if !is || file.test {
				continue
			}

			name := path.Dir(file.path) + "." + spec.Name.Name
			closed, is := closedStructs[name]
			if !is {
				continue
			}

			for _, field := range exportedFields(spec) {
				if !slices.Contains(strings.Fields(closed.fields), field) {
					violations = append(violations, fmt.Sprintf(
						"%s: the new field %s of %s would be released API: add it to Hooks in %s, and use it through %[3]s.Hooks",
						file.at(spec), field, name, closed.hooks))
				}
			}
		}

		return violations
	})
}

// exportedFields counts every embedded type as exported, since its fields are promoted.
func exportedFields(spec *ast.TypeSpec) (names []string) {
	structure, is := spec.Type.(*ast.StructType)
	if !is {
		return nil
	}

	for _, field := range structure.Fields.List {
		if len(field.Names) == 0 {
			names = append(names, types.ExprString(field.Type))
		}
		for _, name := range field.Names {
			if name.IsExported() {
				names = append(names, name.Name)
			}
		}
	}

	return names
}
