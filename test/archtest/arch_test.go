// Package archtest_test holds the rules about the code as a whole: the order of the folders, what the pure packages may
// not touch, where each library may be used, and that the manual names only tests that exist. Every rule says why it
// exists, so that a failure here can be acted on without asking anybody.
package archtest_test

import (
	"log"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
)

const module = "github.com/seat-tenure/tenure"

// TestMain runs the rules from the root of the module, to which their paths are relative.
func TestMain(m *testing.M) {
	if err := os.Chdir("../.."); err != nil {
		log.Fatal(err)
	}
	m.Run()
}

// checks are all rules about source, each a function of the whole tree that
// returns what is wrong with it. arch_self_test.go proves that each can fail.
var checks = map[string]func(tree) []string{
	"order":        checkOrderOfFolders,
	"folder docs":  checkFolderDocs,
	"core":         checkCore,
	"log client":   checkLogClient,
	"assembly":     checkAssembly,
	"core wiring":  checkCoreWiring,
	"modules":      checkModules,
	"module needs": checkModuleNeeds,
	"reading up":   checkReadingUp,
	"channels":     checkChannels,
	"copies":       checkCopies,
	"patterns":     checkPatterns,
	"borrowing":    checkBorrowing,
	"runner kinds": checkRunnerKinds,
	"turn imports": checkTurnKnowsNoRunner,
	"third party":  checkThirdParty,
	"pure imports": checkPureImports,
	"goroutines":   checkGoStatements,
	"clock":        checkClock,
	"sleep":        checkSleep,
	"background":   checkBackground,
	"file size":    checkFileSize,
	"func size":    checkFuncSize,
	"package docs": checkPackageDocs,
	"examples":     checkExamples,
	"stream lists": checkStreamLists,
	"tool levels":  checkToolLevels,
	"names":        checkNames,
	"test package": checkTestPackages,
}

// TestArchitecture holds the tree against every rule in checks.
func TestArchitecture(t *testing.T) {
	whole := loadTree(t)
	for name, check := range checks {
		t.Run(strings.ReplaceAll(name, " ", "-"), func(t *testing.T) {
			for _, violation := range check(whole) {
				t.Error(violation)
			}
		})
	}
}

// TestRulesNameWhatExists keeps a rule from silently matching nothing after a package or a file has moved.
func TestRulesNameWhatExists(t *testing.T) {
	var existing []string
	for _, pkg := range loadTree(t).packages {
		existing = append(existing, pkg.path)
		for _, file := range pkg.files {
			existing = append(existing, file.path)
		}
	}

	lists := []paths{
		core, beyondCore, pure, clockless, needsClock, commandLine, toolPrograms, withoutExample,
		nodePackage, toolPackage, turnPackage, runnerPackage, slackPackage, slackUsers, coreWiring, claimers, kindFiles,
	}
	lists = slices.AppendSeq(lists, maps.Keys(makers))
	for pkg := range impureImports {
		lists = append(lists, paths(pkg))
	}
	for function := range longFunctions {
		lists = append(lists, paths(strings.TrimSuffix(function, path.Ext(function))))
	}
	for _, rule := range thirdParty {
		lists = append(lists, rule.in, rule.tests)
	}

	for _, list := range lists {
		for pattern := range strings.FieldsSeq(string(list)) {
			if !slices.ContainsFunc(existing, paths(pattern).has) {
				t.Errorf("a rule names %s, which does not exist: correct it in test/archtest", pattern)
			}
		}
	}
}
