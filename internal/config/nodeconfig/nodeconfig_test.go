package nodeconfig_test

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"pgregory.net/rapid"

	"github.com/seat-tenure/tenure/examples"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// TestConfigProblems proves, message by message, that a bad configuration is
// answered with every problem of every source at once, each with its place and
// what to write, that local coordination beside a shared log is refused (N1),
// and that no message shows a password.
func TestConfigProblems(t *testing.T) {
	golden, err := filepath.Abs("testdata/problems.txt")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	datadriven.RunTest(t, golden, func(t *testing.T, d *datadriven.TestData) string {
		parts := map[string]string{}
		section := "file"
		for line := range strings.Lines(d.Input + "\n") {
			if name, ok := strings.CutPrefix(line, "%% "); ok {
				section = strings.TrimSpace(name)
				continue
			}
			parts[section] += line
		}
		path := ""
		if strings.TrimSpace(parts["file"]) != "" {
			path = "node.yaml"
			place(t, path, parts["file"])
		}
		flags := map[string]string{}
		for _, line := range strings.Fields(parts["flags"]) {
			name, value, _ := strings.Cut(line, "=")
			flags[name] = value
		}
		c, sources, err := nodeconfig.Load(path, strings.Fields(parts["env"]), flags)
		if err == nil {
			return "fine\n"
		}
		var problems strictyaml.Problems
		if !errors.As(err, &problems) || !reflect.ValueOf(c).IsZero() || sources != nil {
			t.Errorf("%s: got %T beside %+v, want problems alone", d.Pos, err, c)
		}
		if strings.Contains(err.Error(), "s3cret") {
			t.Errorf("%s: a message shows a password: %v", d.Pos, err)
		}
		return err.Error() + "\n"
	})
}

func place(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// sample is a text for each kind of value, as a variable or a flag takes it.
func sample(f nodeconfig.Field) string {
	switch at := f.At(new(nodeconfig.Default())).(type) {
	case *int, *float64:
		return "7"
	case *bool:
		return fmt.Sprint(!*at)
	case *time.Duration:
		return "7s"
	case *[]string:
		return "one,two"
	case *map[string]string:
		return "a=b,c=d"
	}
	return "other"
}

// TestConfigPrecedence proves for every value that each source is read and
// wins over those below it, and that its source says so.
func TestConfigPrecedence(t *testing.T) {
	for _, f := range nodeconfig.Fields {
		text := sample(f)
		c, sources, problems := nodeconfig.ReadUnjudged([]string{nodeconfig.EnvName(f.Path()) + "=" + text}, nil)
		byEnv := f.Value(&c)
		if got := sources[f.Path()].String(); got != "environment "+nodeconfig.EnvName(f.Path()) || len(problems) > 0 {
			t.Errorf("%s: got source %s, problems %v; want %s", f.Path(), got, problems, nodeconfig.EnvName(f.Path()))
		}
		c, _, _ = nodeconfig.ReadUnjudged(nil, map[string]string{nodeconfig.FlagName(f.Path()): text})
		if got := f.Value(&c); !reflect.DeepEqual(got, byEnv) {
			t.Errorf("%s: got %v by flag and %v by environment, want the same", f.Path(), got, byEnv)
		}
		defaults := nodeconfig.Default()
		if reflect.DeepEqual(byEnv, f.Value(&defaults)) {
			t.Errorf("%s: got the default %v, want what was set", f.Path(), byEnv)
		}
	}
	t.Chdir(t.TempDir())
	place(t, "node.yaml", "seat: {claim_limit_per_sweep: 5, release_limit_per_sweep: 5, sweep_interval: 6s}\n")
	c, sources, err := nodeconfig.Load("node.yaml",
		[]string{"TENURE_SEAT__RELEASE_LIMIT_PER_SWEEP=6", "TENURE_SEAT__SWEEP_INTERVAL=7s"}, map[string]string{"seat-sweep-interval": "8s"})
	if err != nil {
		t.Fatal(err)
	}
	want := nodeconfig.SeatSection{Limits: "adaptive", SweepInterval: 8 * time.Second, ClaimLimitPerSweep: 5, ReleaseLimitPerSweep: 6}
	if c.Seat != want {
		t.Errorf("got %+v, want %+v", c.Seat, want)
	}
	for path, want := range map[string]string{
		"seat.limits":                  "default",
		"seat.claim_limit_per_sweep":   "node.yaml:1:31",
		"seat.release_limit_per_sweep": "environment TENURE_SEAT__RELEASE_LIMIT_PER_SWEEP",
		"seat.sweep_interval":          "flag --seat-sweep-interval",
	} {
		if got := sources[path].String(); got != want {
			t.Errorf("%s: got source %q, want %q", path, got, want)
		}
	}
}

// TestConfigFieldsAreComplete proves that every value of Config stands in the
// table that file, environment, flags and print go by.
func TestConfigFieldsAreComplete(t *testing.T) {
	c := nodeconfig.Config{File: "x"} // not set in the file
	for _, f := range nodeconfig.Fields {
		at := reflect.ValueOf(f.At(&c)).Elem()
		switch at.Kind() {
		case reflect.String:
			at.SetString("x")
		case reflect.Bool:
			at.SetBool(true)
		case reflect.Slice:
			at.Set(reflect.ValueOf([]string{"x"}))
		case reflect.Map:
			at.Set(reflect.ValueOf(map[string]string{"x": "x"}))
		case reflect.Float64:
			at.SetFloat(1)
		default:
			at.SetInt(1)
		}
	}
	var walk func(v reflect.Value, name string)
	walk = func(v reflect.Value, name string) {
		if v.Kind() != reflect.Struct {
			if v.IsZero() {
				t.Errorf("%s is in no field of the table", name)
			}
			return
		}
		for i := range v.NumField() {
			walk(v.Field(i), name+"."+v.Type().Field(i).Name)
		}
	}
	walk(reflect.ValueOf(c), "Config")
}

// TestExamples proves that the example node file is exactly the defaults, that
// its commented cluster is a good one, and that the example company has the
// five seats it promises.
func TestExamples(t *testing.T) {
	node, err := os.ReadFile("../../../examples/acme/node.yaml")
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	place(t, "node.yaml", string(node))
	c, _, err := nodeconfig.Load("node.yaml", nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	want := nodeconfig.Default()
	want.File = "node.yaml"
	if !reflect.DeepEqual(c, want) {
		t.Errorf("got %+v, want %+v", c, want)
	}
	var cluster strings.Builder
	for line := range strings.Lines(string(node)) {
		if rest, ok := strings.CutPrefix(line, "  #   "); ok && !strings.Contains(line, "urls") && !strings.Contains(line, "credentials") {
			line = "  " + strings.ReplaceAll(rest, "change-me", "changed")
		}
		cluster.WriteString(line)
	}
	place(t, "node.yaml", cluster.String())
	c, _, err = nodeconfig.Load("node.yaml", nil, map[string]string{"coordination-type": "embedded-kv", "stream-replicas": "3"})
	if err != nil {
		t.Fatalf("the commented cluster: %v", err)
	}
	if got := len(c.Stream.Cluster.Routes); got != 3 || !c.Clustered() {
		t.Errorf("the commented cluster: got %d routes, want 3", got)
	}
	acme, err := company.Parse("company.yaml", examples.AcmeCompany)
	if err != nil {
		t.Fatal(err)
	}
	if len(acme.AgentSeats()) != 5 || len(acme.Roles) != 6 {
		t.Errorf("got %d seats of %d roles, want 5 of 6", len(acme.AgentSeats()), len(acme.Roles))
	}
}

// TestConfigYAMLRoundTrip proves that what is printed as yaml is a node file
// that means the same, whatever the values hold.
func TestConfigYAMLRoundTrip(t *testing.T) {
	t.Chdir(t.TempDir())
	text := rapid.OneOf(rapid.SampledFrom([]string{"", "true", "no", "null", "~", "012", "0x1f", "1e3", "5s", "a: b", "# x", "- a", "a,b", "10.0.0.1:6222", "*a", "&a", "'", `"`, "@", "ä\n\tb"}), rapid.String())
	rapid.Check(t, func(rt *rapid.T) {
		want := nodeconfig.Default()
		for _, f := range nodeconfig.Fields {
			switch at := f.At(&want).(type) {
			case *string:
				*at = text.Draw(rt, f.Path())
			case *[]string:
				*at = nil
				for range rapid.IntRange(0, 3).Draw(rt, f.Path()) {
					*at = append(*at, strings.ReplaceAll(text.Draw(rt, f.Path()), "@", ""))
				}
			case *map[string]string:
				*at = rapid.MapOfN(text, text, 0, 3).Draw(rt, f.Path())
			case *bool:
				*at = rapid.Bool().Draw(rt, f.Path())
			case *float64:
				*at = rapid.SampledFrom([]float64{0, 1e-7, 0.25, 1}).Draw(rt, f.Path())
			case *int:
				*at = rapid.IntRange(0, 1000).Draw(rt, f.Path())
			case *time.Duration:
				*at = time.Duration(rapid.Int64Range(0, 1e14).Draw(rt, f.Path()))
			}
		}
		var out bytes.Buffer
		if err := nodeconfig.Print(&out, want, nodeconfig.Sources{}, "yaml"); err != nil {
			rt.Fatal(err)
		}
		root, report, ok := strictyaml.Parse("node.yaml", out.Bytes(), nodeconfig.MaxFile)
		if !ok {
			rt.Fatalf("%v\n%s", report.Err(), out.String())
		}
		c := nodeconfig.ReadNode(root)
		for _, f := range nodeconfig.Fields {
			got, want := fmt.Sprintf("%q", f.Value(&c)), fmt.Sprintf("%q", f.Value(&want))
			if got != want {
				rt.Fatalf("%s: got %s, want %s\n%s", f.Path(), got, want, out.String())
			}
		}
	})
}

// TestPrintHidesSecrets proves that no format shows what a URL carries
// before its host, with or without sources, while the host stays readable.
func TestPrintHidesSecrets(t *testing.T) {
	c := nodeconfig.Default()
	c.Stream.URLs = []string{"nats://user:hunter2@nats-1:4222", "tls://hunter2@nats-2", "ws://nats-3:80"}
	c.Stream.Cluster.Routes = []string{"user:hunter2@a:6222", "nats-route://user:hun@ter2@b:6222"}
	c.Stream.Cluster.NextSecret, c.Stream.Cluster.OldSecret = "hunter3", "hunter1"
	for _, format := range []string{"text", "json", "yaml"} {
		for _, sources := range []nodeconfig.Sources{nil, {}} {
			var out bytes.Buffer
			if err := nodeconfig.Print(&out, c, sources, format); err != nil {
				t.Fatal(err)
			}
			got := out.String()
			if strings.Contains(got, "hun") || strings.Contains(got, "user") {
				t.Errorf("%s: shows a secret:\n%s", format, got)
			}
			for _, host := range []string{"nats-1:4222", "nats-2", "ws://nats-3:80", "a:6222", "b:6222"} {
				if !strings.Contains(got, host) {
					t.Errorf("%s: got no %s in\n%s", format, host, got)
				}
			}
		}
	}
}

// TestNodeFileIsBounded proves that a file without end is not read without end.
func TestNodeFileIsBounded(t *testing.T) {
	t.Chdir(t.TempDir())
	place(t, "node.yaml", strings.Repeat("#", nodeconfig.MaxFile+10))
	if _, _, err := nodeconfig.Load("node.yaml", nil, nil); err == nil || !strings.Contains(err.Error(), "is larger than the limit of 1048576 bytes") {
		t.Errorf("got %v, want its limit", err)
	}
}

// referenceRow is a row of the page about the node file: key, default, meaning.
var referenceRow = regexp.MustCompile("(?m)^\\| `([^`]+)` \\| (.*?) \\| .+ \\|$")

// TestNodeFileReference proves that the page has every key of the node file with
// its default, and no other.
func TestNodeFileReference(t *testing.T) {
	page, err := os.ReadFile("../../../docs/reference/node-file.md")
	if err != nil {
		t.Fatal(err)
	}
	rows, defaults := map[string]string{}, nodeconfig.Default()
	for _, row := range referenceRow.FindAllStringSubmatch(string(page), -1) {
		rows[row[1]] = row[2]
	}
	for _, f := range nodeconfig.Fields {
		var shown string
		switch v := reflect.ValueOf(f.At(&defaults)).Elem().Interface().(type) {
		case []string:
			shown = "[" + strings.Join(v, ", ") + "]"
		case map[string]string:
			shown = "{}"
		case fmt.Stringer:
			shown = v.String()
		default:
			shown = fmt.Sprint(v)
		}
		if shown == "" {
			shown = `""`
		}
		if row := rows[f.Path()]; row != "`"+shown+"`" {
			t.Errorf("%s: got %q, want a row with the default `%s` and a meaning", f.Path(), row, shown)
		}
		delete(rows, f.Path())
	}
	if len(rows) > 0 {
		t.Errorf("the page has keys that no node file has: %q", slices.Sorted(maps.Keys(rows)))
	}
}
