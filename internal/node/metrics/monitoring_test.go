package metrics_test

import (
	"encoding/json"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	dto "github.com/prometheus/client_model/go"
)

var (
	// selector is a metric of ours in a query, with what it asks of the labels.
	selector = regexp.MustCompile(`\b(tenure_\w+)(?:\{([^}]*)\})?`)
	matcher  = regexp.MustCompile(`(\w+)(=|!=|=~|!~)"([^"]*)"`)
	change   = regexp.MustCompile(`\b(?:increase|rate)\(tenure_\w+`)
	grouping = regexp.MustCompile(`\b(?:by|without) \(([^)]*)\)`)
	// added are labels that Prometheus itself gives.
	added = []string{"job", "instance", "le"}
	// closed are labels of which every value is known.
	closed = []string{"outcome", "reason", "state", "stream"}
)

// familyOf finds the metric that a series belongs to; histograms and summaries
// have series of other names.
func (p page) familyOf(series string) *dto.MetricFamily {
	for _, suffix := range []string{"", "_bucket", "_sum", "_count"} {
		name, cut := strings.CutSuffix(series, suffix)
		if family := p.families[name]; cut && family != nil && (suffix == "" || family.GetMetric()[0].Counter == nil) {
			return family
		}
	}
	return nil
}

// checkQuery tells what a query asks for that no node serves.
func (p page) checkQuery(where, query string) {
	p.t.Helper()
	known, found := slices.Clone(added), selector.FindAllStringSubmatch(query, -1)
	for _, s := range found {
		family := p.familyOf(s[1])
		if family == nil {
			p.t.Errorf("%s: no node serves %s", where, s[1])
			continue
		}
		known = append(known, labels(family)...)
		for _, m := range matcher.FindAllStringSubmatch(s[2], -1) {
			label, value := m[1], m[3]
			if !slices.Contains(append(labels(family), added...), label) {
				p.t.Errorf("%s: %s has no label %s", where, s[1], label)
			} else if slices.Contains(closed, label) && !slices.Contains(values(family, label), value) {
				p.t.Errorf("%s: %s is never %q in %s", where, label, value, s[1])
			}
		}
	}
	for _, by := range grouping.FindAllStringSubmatch(query, -1) {
		for label := range strings.SplitSeq(by[1], ", ") {
			if !slices.Contains(known, label) {
				p.t.Errorf("%s: groups by %s, which no metric of %s has", where, label, query)
			}
		}
	}
}

// TestAlerts: what an alarm asks for is there, and a page says what to do about it.
func TestAlerts(t *testing.T) {
	var file struct {
		Groups []struct {
			Rules []struct {
				Alert, Expr string
				Annotations struct{ Summary string }
			}
		}
	}
	read(t, "../../../examples/monitoring/alerts.yaml", yaml.Unmarshal, &file)
	page, err := os.ReadFile("../../../docs/reference/runbook.md")
	if err != nil {
		t.Fatal(err)
	}
	p, described := scrape(t, whole()), regexp.MustCompile("(?m)^\\| `(Tenure\\w+)` \\|").FindAllSubmatch(page, -1)
	var names []string
	for _, rule := range file.Groups[0].Rules {
		names = append(names, rule.Alert)
		p.checkQuery(rule.Alert, rule.Expr)
		for _, s := range selector.FindAllStringSubmatch(change.ReplaceAllString(rule.Expr, ""), -1) {
			if strings.Contains(p.familyOf(s[1]).GetHelp(), "since it started") {
				t.Errorf("%s never ends: %s only grows", rule.Alert, s[1])
			}
		}
		if rule.Annotations.Summary == "" {
			t.Errorf("%s says nothing", rule.Alert)
		}
		if !strings.Contains(string(page), "\n| `"+rule.Alert+"` |") {
			t.Errorf("docs/reference/runbook.md does not say what to do about %s", rule.Alert)
		}
	}
	for _, row := range described {
		if !slices.Contains(names, string(row[1])) {
			t.Errorf("docs/reference/runbook.md has a row for %s, which is no rule", row[1])
		}
	}
}

// TestDashboard: every panel asks for what is there, and they do not overlap.
func TestDashboard(t *testing.T) {
	var board struct {
		Panels []struct {
			ID          int
			Type, Title string
			GridPos     struct{ H, W, X, Y int }
			Targets     []struct{ Expr string }
		}
	}
	read(t, "../../../examples/monitoring/dashboard.json", json.Unmarshal, &board)
	p, cells, ids := scrape(t, whole()), map[[2]int]string{}, map[int]bool{}
	for _, panel := range board.Panels {
		if ids[panel.ID] || panel.Type != "row" && len(panel.Targets) == 0 {
			t.Errorf("panel %q shows nothing, or has another's id", panel.Title)
		}
		ids[panel.ID] = true
		for _, target := range panel.Targets {
			p.checkQuery(panel.Title, target.Expr)
		}
		for x := panel.GridPos.X; x < panel.GridPos.X+panel.GridPos.W; x++ {
			for y := panel.GridPos.Y; y < panel.GridPos.Y+panel.GridPos.H; y++ {
				if other := cells[[2]int{x, y}]; other != "" || x >= 24 {
					t.Fatalf("panel %q is where %q is, or beyond the edge", panel.Title, other)
				}
				cells[[2]int{x, y}] = panel.Title
			}
		}
	}
}

func read(t *testing.T, path string, decode func([]byte, any) error, into any) {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := decode(text, into); err != nil {
		t.Fatalf("%s: %v", path, err)
	}
}
