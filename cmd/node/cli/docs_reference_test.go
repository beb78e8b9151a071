package cli

import (
	"maps"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/eventstest"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
)

// nameList is a cell of one or more code spans.
var nameList = regexp.MustCompile("^`[^`]+`(, `[^`]+`)*$")

// tableRows reads the rows of a page whose first cell is a list of code spans: for
// each name in it, the other cells.
func tableRows(page string) map[string][]string {
	rows := map[string][]string{}
	for line := range strings.Lines(page) {
		cells := strings.Split(strings.Trim(strings.TrimSpace(line), "|"), " | ")
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
		}
		if len(cells) > 1 && nameList.MatchString(cells[0]) {
			for name := range strings.SplitSeq(strings.Trim(cells[0], "`"), "`, `") {
				rows[name] = cells[1:]
			}
		}
	}
	return rows
}

// What a line of the log is named by, in the code: a constant in a package's list
// or a literal at the call.
var (
	logConstant = regexp.MustCompile(`(?m)^\s*(?:const )?(log[A-Z]\w*)\s*=\s*"([a-z_.]+)"`)
	logLiteral  = regexp.MustCompile(`(\.(?:Debug|Info|Warn|Error)(?:Context)?|\blog)\((?:ctx, )?"([a-z_]+)"`)
	logAsError  = regexp.MustCompile(`\.Error(?:Context)?\((?:ctx, )?(?:"([a-z_]+)"|(log[A-Z]\w*))`)
	logNameSpan = regexp.MustCompile("`([a-z]+(?:_[a-z]+)+)`")
)

// logNames reads the names of all log lines from the packages that the program links, and which of them are
// said as errors.
func logNames(t *testing.T) (names, errors map[string]bool) {
	t.Helper()
	names, errors = map[string]bool{}, map[string]bool{}

	list := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{if and .Module .Module.Main}}{{.Dir}}{{end}}", ".")
	dirs, err := launcher.Output(list)
	if err != nil {
		t.Fatal(err)
	}

	for dir := range strings.SplitSeq(strings.TrimSpace(dirs), "\n") {
		files, err := filepath.Glob(filepath.Join(dir, "*.go"))
		if err != nil || len(files) == 0 {
			t.Fatalf("%s: no code (%v)", dir, err)
		}
		constants, code := map[string]string{}, ""
		for _, file := range files {
			if !strings.HasSuffix(file, "_test.go") {
				code += read(t, file)
			}
		}
		for _, m := range logConstant.FindAllStringSubmatch(code, -1) {
			constants[m[1]] = m[2]
			names[m[2]] = true
		}
		for _, m := range logLiteral.FindAllStringSubmatch(code, -1) {
			names[m[2]] = true
		}
		for _, m := range logAsError.FindAllStringSubmatch(code, -1) {
			errors[m[1]+constants[m[2]]] = true
		}
	}
	// Said by what is wrong with a copy, see badgerstore; and as loud as the embedded
	// server says it, see broker.
	for _, name := range []string{"projection_stream_swapped", "projection_stopped", "broker_server"} {
		errors[name] = true
	}
	return names, errors
}

// TestLogReference proves that the log page has every name that the code logs and
// no other, and the page on alarms every one that is said as an error, and none
// that is not logged.
func TestLogReference(t *testing.T) {
	names, errors := logNames(t)
	rows := tableRows(read(t, "../../../docs/reference/log.md"))
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if row := rows[name]; len(row) != 2 {
			t.Errorf("log.md has no row for %s, with its level and what it says", name)
		} else if errors[name] != strings.Contains(row[0], "error") {
			t.Errorf("log.md says of %s that its level is %q; an error: %v", name, row[0], errors[name])
		}
		delete(rows, name)
	}
	if len(rows) > 0 {
		t.Errorf("log.md has names that nothing logs: %q", slices.Sorted(maps.Keys(rows)))
	}
	alarms := read(t, "../../../docs/reference/runbook.md")
	for _, name := range slices.Sorted(maps.Keys(errors)) {
		if !strings.Contains(alarms, "`"+name+"`") {
			t.Errorf("runbook.md does not say what to do about %s", name)
		}
	}
	for _, m := range logNameSpan.FindAllStringSubmatch(alarms, -1) {
		if !names[m[1]] && m[1] != "node_id" {
			t.Errorf("alarms.md names %s, which nothing logs", m[1])
		}
	}
}

// payloadFields lists the fields of an event's payload in the order of its type,
// those that may be absent with a question mark.
func payloadFields(of reflect.Type) (fields []string) {
	for f := range of.Fields() {
		name, options, _ := strings.Cut(f.Tag.Get("json"), ",")
		switch {
		case f.Anonymous && name == "":
			fields = append(fields, payloadFields(f.Type)...)
		case name == "" || name == "-":
		case options == "":
			fields = append(fields, "`"+name+"`")
		default:
			fields = append(fields, "`"+name+"?`")
		}
	}
	return fields
}

// expandPayloads replaces "as above" in the page's tables with the payload of the previous row.
func expandPayloads(page string) string {
	lines, previous := strings.Split(page, "\n"), ""
	for i, line := range lines {
		if cells := strings.Split(line, " | "); len(cells) == 4 {
			cells[2] = strings.Replace(cells[2], "as above", previous, 1)
			lines[i], previous = strings.Join(cells, " | "), cells[2]
		}
	}
	return strings.Join(lines, "\n")
}

// TestEventsReference proves that the page has every event that there is a
// fixture of, with its version, the subject it stands under and its fields, and
// no other. Each name has fixtures (events: TestFixturesOfEveryName).
func TestEventsReference(t *testing.T) {
	_, page, _ := strings.Cut(read(t, "../../../docs/reference/events.md"), "\n## ") // after the envelope's headers
	rows := tableRows(expandPayloads(page))
	subjects, err := events.NewSubjects(eventstest.Prefix)
	if err != nil {
		t.Fatal(err)
	}
	for name, m := range eventstest.Stored(t, "../../..") {
		r, err := events.Decode(subjects, m)
		if err != nil {
			t.Fatal(name, err)
		}
		fields := strings.Join(payloadFields(reflect.TypeOf(r.Event)), ", ")
		row := rows[name]
		if len(row) != 3 || m.Header.Get(events.HeaderVersion) != "1" || row[1] != fields {
			t.Errorf("events.md has for %s version 1 and %q, want version %s and the payload\n%s", name, row, m.Header.Get(events.HeaderVersion), fields)
			delete(rows, name)
			continue
		}
		pattern := regexp.MustCompile(`\\\{[^}]+\\\}`).ReplaceAllString(regexp.QuoteMeta(strings.Trim(row[0], "`")), `[^.]+`)
		if subject := strings.TrimPrefix(m.Subject, eventstest.Prefix+"."); !regexp.MustCompile(`^` + pattern + `$`).MatchString(subject) {
			t.Errorf("events.md has %s under %s, and it stands under %s", name, row[0], subject)
		}
		delete(rows, name)
	}
	if len(rows) > 0 {
		t.Errorf("events.md has events that there are none of: %q", slices.Sorted(maps.Keys(rows)))
	}
}

// TestHTTPReference proves that the page has every path that the API serves.
func TestHTTPReference(t *testing.T) {
	page, code := read(t, "../../../docs/reference/http.md"), read(t, "../../../graph/http.go")+read(t, "../../../internal/node/api.go")
	for _, m := range regexp.MustCompile(`mux\.Handle(?:Func)?\("(/[a-z/]+)"`).FindAllStringSubmatch(code, -1) {
		if !regexp.MustCompile(`(?m)^## (GET|POST) ` + m[1] + `$`).MatchString(page) {
			t.Errorf("http.md has no section for %s", m[1])
		}
	}
	roles := tableRows(page)
	for _, m := range regexp.MustCompile(`(?m)^  ([a-zA-Z]+)\(?$`).FindAllStringSubmatch(mutations(t), -1) {
		role, _ := graph.Needs(m[1])
		if row := strings.Join(roles[role.String()], " "); !strings.Contains(row, "`"+m[1]+"`") {
			t.Errorf("http.md does not say that %s needs the role %s", m[1], role)
		}
	}
}

// mutations is the part of the schema that has them.
func mutations(t *testing.T) string {
	t.Helper()
	_, rest, found := strings.Cut(read(t, "../../../schema.graphql"), "\ntype Mutation {\n")
	body, _, ended := strings.Cut(rest, "\n}\n")
	if !found || !ended {
		t.Fatal("the schema has no mutations")
	}
	return body
}
