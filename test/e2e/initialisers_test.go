package e2e_test

import (
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// initTrace is a line of GODEBUG=inittrace=1, with the package and the bytes that it has allocated.
var initTrace = regexp.MustCompile(`(?m)^init (\S+) @.* (\d+) bytes, .*$`)

// Every command, keeper and sandbox runs all initialisers. Their time follows what they allocate, which does not depend on
// the machine.
func TestInitialisersAllocateLittle(t *testing.T) {
	t.Parallel()
	const maxOurs, maxLibraries = 1_000_000, 5_000_000

	cmd := exec.CommandContext(t.Context(), releasedBuild(t), "version")
	cmd.Env = append(os.Environ(), "GODEBUG=inittrace=1")
	trace, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %s", err, trace)
	}

	var ours, libraries int
	var largest []string
	for _, line := range initTrace.FindAllStringSubmatch(string(trace), -1) {
		bytes, _ := strconv.Atoi(line[2]) // the pattern takes only digits
		if strings.HasPrefix(line[1], "github.com/seat-tenure/tenure/") {
			ours += bytes
		} else {
			libraries += bytes
		}
		if bytes > 50_000 {
			largest = append(largest, line[0])
		}
	}

	if ours == 0 || libraries == 0 {
		t.Fatalf("the trace was not understood:\n%s", trace)
	}
	if ours > maxOurs || libraries > maxLibraries {
		t.Errorf("our initialisers allocate %d bytes and the libraries' %d, want at most %d and %d; build large values at their first use, "+
			"with lazy.Regexp or sync.OnceValue:\n%s", ours, libraries, maxOurs, maxLibraries, strings.Join(largest, "\n"))
	}
}
