package e2e_test

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/config/statedir"
)

// A sweep has all that a node answers, by the name of the query or route.
type sweep map[string][]byte

// holding lists the sources that have the marker, sorted.
func (s sweep) holding(marker string) (sources []string) {
	for _, source := range slices.Sorted(maps.Keys(s)) {
		if bytes.Contains(s[source], []byte(marker)) {
			sources = append(sources, source)
		}
	}
	return sources
}

func (s sweep) wantNo(t *testing.T, marker, when string) {
	t.Helper()
	for _, source := range s.holding(marker) {
		at := bytes.Index(s[source], []byte(marker))
		t.Errorf("%s, %s has the marker: %q", when, source, s[source][max(at-400, 0):min(at+100, len(s[source]))])
	}
}

var base64Run = regexp.MustCompile(`[A-Za-z0-9+/_-]{16,}`)

// unpacked returns data, followed by all that is gzipped or base64 in it.
func unpacked(data []byte) []byte {
	if packed, err := gzip.NewReader(bytes.NewReader(data)); err == nil {
		data, _ = io.ReadAll(packed)
	}
	all := slices.Clone(data)
	for _, run := range base64Run.FindAll(data, -1) {
		if plain, _ := base64.RawStdEncoding.DecodeString(strings.NewReplacer("-", "+", "_", "/").Replace(string(run))); len(plain) > 0 {
			all = append(all, unpacked(plain)...)
		}
	}
	return all
}

// open makes a request with the node's own token.
func (p *running) open(ctx context.Context, method, path, body string, header ...string) *http.Response {
	p.t.Helper()
	address, _ := url.Parse(p.url)
	token, _ := statedir.Token(address.Hostname(), address.Port())
	return openURL(ctx, p.t, method, p.url+path, body, append(header, "Authorization", "Bearer "+token, "Content-Type", "application/json")...)
}

func openURL(ctx context.Context, t *testing.T, method, address, body string, header ...string) *http.Response {
	t.Helper()
	req, _ := http.NewRequestWithContext(ctx, method, address, strings.NewReader(body))
	for req.Close = true; len(header) > 0; header = header[2:] {
		req.Header.Set(header[0], header[1])
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	return resp
}

func drained(resp *http.Response) []byte {
	defer resp.Body.Close()
	body, _ := io.ReadAll(resp.Body)
	return body
}

// readUntil returns the lines of an endless answer, up to the first that has end.
func readUntil(t *testing.T, resp *http.Response, end string) (all []byte) {
	t.Helper()
	defer resp.Body.Close()
	for lines := bufio.NewReader(resp.Body); ; {
		line, err := lines.ReadBytes('\n')
		if all = append(all, line...); bytes.Contains(line, []byte(end)) {
			return all
		} else if err != nil {
			t.Fatalf("%s ended before %q: %v\n%s", resp.Request.URL.Path, end, err, all)
		}
	}
}

func graphBody(query string) string {
	body, _ := json.Marshal(map[string]string{"query": query})
	return string(body)
}

func (p *running) graphText(query string) []byte {
	return drained(p.open(p.t.Context(), http.MethodPost, "/graphql", graphBody(query))) //nolint:bodyclose // drained does
}

// The schema, as introspection has it.
type (
	sweptRef struct {
		Kind, Name string
		OfType     *sweptRef
	}
	sweptArg struct {
		Name string
		Type sweptRef
	}
	sweptField struct {
		Name string
		Args []sweptArg
		Type sweptRef
	}
	sweptSchema map[string][]sweptField
)

func (r sweptRef) named() string {
	if r.OfType != nil {
		return r.OfType.named()
	}
	return r.Name
}

func (p *running) schema() sweptSchema {
	const ref = `type { kind name ofType { name ofType { name ofType { name } } } }`
	var got struct {
		Data struct {
			Schema struct {
				Types []struct {
					Name          string
					Fields        []sweptField
					PossibleTypes []sweptRef
				}
			} `json:"__schema"`
		}
	}
	_ = json.Unmarshal(p.graphText(`{ __schema { types { name possibleTypes { name } fields { name args { name `+ref+` } `+ref+` } } } }`), &got)
	schema := sweptSchema{}
	for _, t := range got.Data.Schema.Types {
		for _, member := range t.PossibleTypes {
			t.Fields = append(t.Fields, sweptField{Name: "... on " + member.Name, Type: member})
		}
		schema[t.Name] = t.Fields
	}
	return schema
}

// selection selects every field below a type, and stops where a type recurs.
func (s sweptSchema) selection(path ...string) string {
	var fields []string
	for _, f := range s[path[len(path)-1]] {
		if slices.Contains(path, f.Type.named()) || f.Type.named() == "Lapse" { // a lapse is costly, and has only times
			continue
		}
		if slices.ContainsFunc(f.Args, func(a sweptArg) bool { return a.Name == "first" }) {
			f.Name += "(first: 2)"
		}
		if !strings.HasPrefix(f.Name, "...") { // members of a union may give one name different types
			f.Name = fmt.Sprintf("%s%d: %s", path[len(path)-1], len(fields), f.Name)
		}
		fields = append(fields, f.Name+s.selection(append(slices.Clip(path), f.Type.named())...))
	}
	if len(fields) == 0 {
		return ""
	}
	return " { " + strings.Join(fields, " ") + " }"
}

// calls returns the lists of arguments that values allow for a field. An optional argument is also left out.
func (f sweptField) calls(values map[string][]string) [][]string {
	calls := [][]string{nil}
	for _, arg := range f.Args {
		choices, own := values[f.Name+"."+arg.Name]
		if !own {
			choices = values[arg.Name]
		}
		var longer [][]string
		if arg.Type.Kind != "NON_NULL" {
			longer = slices.Clone(calls)
		}
		for _, call := range calls {
			for _, value := range choices {
				longer = append(longer, append(slices.Clip(call), arg.Name+": "+value))
			}
		}
		calls = longer
	}
	return calls
}

var sweptMistake = regexp.MustCompile(`"code":"(BAD_REQUEST|TOO_COMPLEX|INTERNAL)"`)

// sweepQueries asks every field of Query for all that is below it, with every combination of the values.
func (p *running) sweepQueries(into sweep, values map[string][]string) {
	schema := p.schema()
	for _, f := range schema["Query"] {
		sizes, below, last := []string{""}, schema.selection(f.Type.named()), []byte("it has a required argument without values")
		if slices.ContainsFunc(f.Args, func(a sweptArg) bool { return a.Name == "first" }) {
			sizes = []string{"first: 500", "first: 20", "first: 2"}
		}
		for _, call := range f.calls(values) {
			for _, size := range sizes {
				arguments := strings.TrimSpace(strings.Join(call, " ") + " " + size)
				if last = p.graphText(strings.Replace(fmt.Sprintf("{ %s(%s)%s }", f.Name, arguments, below), "()", "", 1)); !sweptMistake.Match(last) {
					into[f.Name], sizes = append(into[f.Name], unpacked(last)...), sizes[slices.Index(sizes, size):]
					break
				}
			}
		}
		if into[f.Name] == nil {
			p.t.Errorf("the query %s was not searched: %s", f.Name, last)
		}
	}
	if len(schema["Query"]) == 0 {
		p.t.Fatal("the schema has no queries")
	}
}

// sweepRoutes asks the routes that read.
func (p *running) sweepRoutes(into sweep, seats, mail, files []string) {
	get := func(source, method, path string) {
		into[source] = append(into[source], unpacked(drained(p.open(p.t.Context(), method, path, "")))...) //nolint:bodyclose // drained does
	}
	for _, path := range []string{"/events", "/query/fleet", "/health", "/ready", "/metrics", "/v1/models"} {
		get(path, http.MethodGet, path)
	}
	get("/backup", http.MethodPost, "/backup")
	for _, st := range streams.Strings(streams.All()) {
		get("/events "+st, http.MethodGet, "/events?after=1&stream="+st)
	}
	for _, seat := range seats {
		get("/transcript", http.MethodGet, "/transcript?seat="+seat)
		for _, id := range mail {
			get("/completions", http.MethodGet, "/seats/"+seat+"/completions/"+id)
			for _, digest := range files {
				get("/attachments", http.MethodGet, "/seats/"+seat+"/attachments/"+digest+"?mail="+id)
			}
		}
	}
}

// sweepFiles reads all files below a directory, by their path from there.
func sweepFiles(t *testing.T, dir string) sweep {
	files := sweep{}
	if err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.Type().IsRegular() {
			data, _ := os.ReadFile(path)
			files[strings.TrimPrefix(path, dir+"/")] = unpacked(bytes.TrimRight(data, "\x00"))
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return files
}
