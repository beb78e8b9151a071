package archtest_test

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"
)

// The lists in this file pin everything that the core imports, directly or not. Unlike the rows of folders, they name
// single packages, and make no exception for those that all may import.

// core has the packages of leases, placement, mailboxes, sagas and views, in the order in which to read them.
var core = []string{
	"events", "refusal", "aggregates", "placement", "sagas", "projections", "commands", "clock", "broker", "badgerstore",
	"seat", "part", "handoff", "duty", "internal/fleet/borrow", "internal/fleet/restart", "roster", "watchdog",
}

// coreHelpers are the other packages that the core may import.
var coreHelpers = []string{
	"company", "internal/config/strictyaml", "lines", "plain", "internal/lib/exitcode", "reload",
	"projections/erasure", "events/requester",
	"internal/broker/follow", "events/level", "internal/broker/prune", "internal/config/companydiff",
	"events/streams", "internal/fleet/upgrade", "internal/broker/damage", "internal/broker/vitals", "internal/broker/resize",
	"internal/lib/coalesce", "internal/lib/plainjson", "internal/lib/retry", "internal/lib/shorten",
	"internal/lib/timing", "internal/lib/units", "internal/lib/durable", "internal/broker/spool", "internal/lib/lazy",
}

// companyHelpers check the sections of the company file. The core may reach them only through package company.
var companyHelpers = []string{
	"internal/config/rest", "internal/config/runners", "aggregates/budget", "aggregates/allowance", "aggregates/records",
	"internal/config/cron", "internal/config/expr", "internal/lib/hostlist", "aggregates/identity",
	"internal/lib/maildomain", "internal/config/texts",
}

// coreLibraries are the rows of thirdParty that all these packages use.
var coreLibraries = []string{
	jsonMirror, "github.com/nats-io/", "github.com/ThreeDotsLabs/watermill", "github.com/dgraph-io/",
	"github.com/segmentio/encoding", "github.com/klauspost/compress", "github.com/google/uuid", "github.com/mattn/go-isatty",
	"golang.org/x/sync", "golang.org/x/sys", "golang.org/x/time", "github.com/minio/highwayhash",

	// for the company file
	"github.com/goccy/go-yaml", "github.com/agnivade/levenshtein", "cel.dev/cel-go", "github.com/hashicorp/golang-lru/v2",
	"github.com/netresearch/go-cron", "github.com/santhosh-tekuri/jsonschema", "golang.org/x/net/http/httpguts",
	"golang.org/x/net/publicsuffix",
}

// An importGraph says what each package imports outside its tests, sorted, without the standard library. It names our
// packages by their folders, and a library by its row in thirdParty.
type importGraph map[string][]string

func importsOf(whole tree) importGraph {
	graph := importGraph{}
	for _, pkg := range whole.packages {
		names := map[string]bool{}
		for _, file := range pkg.files {
			for imported := range file.imports() {
				host, _, _ := strings.Cut(imported, "/")
				if !file.test && strings.Contains(host, ".") {
					names[nameInGraph(imported)] = true
				}
			}
		}
		graph[pkg.path] = slices.Sorted(maps.Keys(names))
	}

	return graph
}

func nameInGraph(imported string) string {
	for _, rule := range thirdParty {
		if strings.HasPrefix(imported, rule.prefix) {
			return rule.prefix
		}
	}

	return strings.TrimPrefix(imported, module+"/")
}

// reach returns the roots and all that they import, directly or not, each with a shortest chain of imports that leads to it.
func (g importGraph) reach(roots ...string) (chains map[string]string) {
	chains = map[string]string{}
	for _, root := range roots {
		chains[root] = root
	}

	for queue := slices.Clone(roots); len(queue) > 0; queue = queue[1:] {
		for _, imported := range g[queue[0]] {
			if chains[imported] == "" {
				chains[imported] = chains[queue[0]] + " -> " + imported
				queue = append(queue, imported)
			}
		}
	}

	return chains
}

// checkCore: the core can be read and changed without knowing agents, jobs or channels.
func checkCore(whole tree) (violations []string) {
	graph := importsOf(whole)
	chains := graph.reach(core...)
	allowed := slices.Concat(core, coreHelpers, coreLibraries)

	for _, from := range slices.Concat(core, coreHelpers, companyHelpers) {
		readsCompany := from == "company" || slices.Contains(companyHelpers, from)
		for _, imported := range graph[from] {
			pinned := slices.Contains(allowed, imported) || (readsCompany && slices.Contains(companyHelpers, imported))
			if chains[from] != "" && !pinned {
				violations = append(violations, fmt.Sprintf(
					"%s -> %s: the core may not import this, directly or not; take what it needs as an argument, or move that into a package that arch_core_test.go lists",
					chains[from], imported))
			}
		}
	}

	return violations
}

// TestCoreListsAreExact keeps the lists from allowing what the core no longer imports.
func TestCoreListsAreExact(t *testing.T) {
	graph := importsOf(loadTree(t))
	for _, pkg := range core {
		if _, exists := graph[pkg]; !exists {
			t.Errorf("core lists %s, which is no package", pkg)
		}
	}

	chains := graph.reach(core...)
	for _, name := range slices.Concat(coreHelpers, companyHelpers, coreLibraries) {
		if chains[name] == "" {
			t.Errorf("the core no longer imports %s: remove it from arch_core_test.go", name)
		}
	}
}

// TestCoreCannotReachJobs adds chains of imports to the real tree. The objection must name the first step that leaves the lists.
func TestCoreCannotReachJobs(t *testing.T) {
	for planted, want := range map[string]string{
		"projections aggregates/job":                     "projections -> aggregates/job:",
		"projections projections/erasure aggregates/job": "projections -> projections/erasure -> aggregates/job:",
		"projections internal/history/erase/finder":      "projections -> internal/history/erase/finder:",
		"projections internal/lib/health aggregates/job": "projections -> internal/lib/health:",
		"projections projections/extra aggregates/job":   "projections -> projections/extra:",
		"internal/config/cron aggregates/job":            "commands -> company -> internal/config/cron -> aggregates/job:",
	} {
		whole := tree{packages: slices.Clone(loadTree(t).packages)}
		chain := strings.Fields(planted)
		for i, imported := range chain[1:] {
			whole.plantImport(t, chain[i], imported)
		}

		if got := checkCore(whole); len(got) != 1 || !strings.HasPrefix(got[0], want) {
			t.Errorf("%s: got %q, want one objection that begins with %q", planted, got, want)
		}
	}
}

func (whole *tree) plantImport(t *testing.T, from, imported string) {
	t.Helper()

	file, err := parseFile(from+"/planted.go", fmt.Sprintf("package %s; import _ %q", path.Base(from), module+"/"+imported))
	if err != nil {
		t.Fatal(err)
	}

	i := slices.IndexFunc(whole.packages, func(pkg goPackage) bool { return pkg.path == from })
	if i < 0 {
		whole.packages = append(whole.packages, goPackage{from, []goFile{file}})
		return
	}
	whole.packages[i].files = append(slices.Clip(whole.packages[i].files), file)
}
