package archtest_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
)

// core has the packages of leases, placement, mailboxes, sagas and views, in the order in which to read them.
const core paths = `events internal/lib/errcode aggregates aggregates/placement sagas projections commands internal/lib/clock
	internal/broker internal/broker/server internal/broker/bus badgerstore internal/fleet/seat internal/fleet/component
	internal/fleet/handoff internal/fleet/duty internal/fleet/borrow internal/fleet/restart internal/fleet/roster internal/lib/watchdog`

// beyondCore are agents, jobs and channels. The order of the folders alone would let the core import aggregates/job.
const beyondCore paths = "internal/agent/... internal/job/... aggregates/job/... internal/channel/..."

// coreLibraries are the rows of thirdParty that the core links.
var coreLibraries = []string{
	"github.com/nats-io/", "github.com/ThreeDotsLabs/watermill", "github.com/dgraph-io/",
	"github.com/segmentio/encoding", "github.com/klauspost/compress", "github.com/google/uuid", "github.com/mattn/go-isatty",
	"golang.org/x/sync", "golang.org/x/sys", "golang.org/x/time", "github.com/minio/highwayhash",
	"github.com/gofrs/flock", "github.com/cenkalti/backoff",

	// for the company file
	"github.com/goccy/go-yaml", "github.com/agnivade/levenshtein", "cel.dev/cel-go", "github.com/hashicorp/golang-lru/v2",
	"github.com/netresearch/go-cron", "github.com/santhosh-tekuri/jsonschema", "golang.org/x/net/http/httpguts",
	"golang.org/x/net/publicsuffix",
}

// reachOfCore returns all that the core imports outside its tests, directly or not, each with a shortest chain of
// imports that leads to it. It names our packages by their paths, and a library by its row in thirdParty.
func reachOfCore(whole tree) (chains map[string]string) {
	imports := map[string][]string{}
	eachFile(whole, func(file goFile) []string {
		for imported := range file.imports() {
			if rule, known := ruleFor(imported); known {
				imported = rule.prefix
			}
			if !file.test {
				imports[file.dir()] = append(imports[file.dir()], strings.TrimPrefix(imported, module+"/"))
			}
		}
		return nil
	})

	chains = map[string]string{}
	queue := strings.Fields(string(core))
	for _, pkg := range queue {
		chains[pkg] = pkg
	}

	for ; len(queue) > 0; queue = queue[1:] {
		for _, imported := range imports[queue[0]] {
			if chains[imported] == "" {
				chains[imported] = chains[queue[0]] + " -> " + imported
				queue = append(queue, imported)
			}
		}
	}

	return chains
}

// checkCore: the core links few libraries, and can be read and changed without knowing agents, jobs or channels.
func checkCore(whole tree) (violations []string) {
	chains := reachOfCore(whole)
	for _, name := range slices.Sorted(maps.Keys(chains)) {
		if beyondCore.has(name) || (isLibrary(name) && !slices.Contains(coreLibraries, name)) {
			violations = append(violations, fmt.Sprintf(
				"%s: the core may not import this, directly or not: take what it needs as an argument", chains[name]))
		}
	}

	return violations
}

// TestCoreListsAreExact keeps coreLibraries from allowing what the core no longer links.
func TestCoreListsAreExact(t *testing.T) {
	chains := reachOfCore(loadTree(t))
	for _, library := range coreLibraries {
		if chains[library] == "" {
			t.Errorf("the core no longer imports %s: remove it from arch_core_test.go", library)
		}
	}
}

// TestCoreCannotReachJobs adds an import to a package that the real core reaches only through others.
func TestCoreCannotReachJobs(t *testing.T) {
	whole := synthetic(t, map[string]string{"internal/config/cron/a.go": `package cron; import "~/aggregates/job"`})
	whole.packages = append(whole.packages, loadTree(t).packages...)

	const want = "commands -> internal/config/company -> internal/config/cron -> aggregates/job:"
	if got := checkCore(whole); len(got) != 1 || !strings.HasPrefix(got[0], want) {
		t.Errorf("got %q, want one objection that begins with %q", got, want)
	}
}
