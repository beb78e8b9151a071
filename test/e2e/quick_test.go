package e2e_test

import (
	"flag"
	"reflect"
	"runtime"
	"strings"
	"testing"
)

// quick are the tests that -short runs, and so `make test`. `make ci-full ONLY=e2e` runs every test of the package, so a new test
// needs no entry.
var quick = []func(*testing.T){
	TestDocsAreTrue,
	TestDocsCheckCanFail,
	TestCLIAgainstARealNode,
	TestBadStarts,
	TestInitialisersAllocateLittle,
	TestAPIAsksForTokens,
	TestThreeSignals,
	TestFleetLosesANode,
	TestWitnessWaitsForEveryKeeper,
	TestCase4StoppedPastItsTTL,
	TestCase15KilledInATurn,
	TestApprovedCallIsMadeAtMostOnce,
	TestProgramsAreKeptApart,
	TestAnAgentCannotApproveItsOwnCall,
	TestANodeThatCannotIsolateRunsOnlyTheDemo,
	TestAnErasedCustomerIsInNoAnswer,
	TestBackupOntoOneServerAndThree,
}

// chooseTests narrows a short run to the quick tests, unless -run has chosen others. So `-short -run .` runs the
// short forms of all tests.
func chooseTests() {
	flag.Parse()
	chosen := flag.Lookup("test.run").Value
	if !testing.Short() || chosen.String() != "" {
		return
	}

	var names []string
	for _, test := range quick {
		qualified := runtime.FuncForPC(reflect.ValueOf(test).Pointer()).Name()
		names = append(names, qualified[strings.LastIndex(qualified, ".")+1:])
	}
	if err := chosen.Set("^(" + strings.Join(names, "|") + ")$"); err != nil {
		panic(err)
	}
}
