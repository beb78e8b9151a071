package rest_test

import (
	"encoding/json"
	"errors"
	"io"
	"net/url"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/rest"
)

const base = "https://shop.example/api/"

const files = `POST /f/{id} "style":{"id":"slashes"},"except_paths":["/f/{id}","/f/{id}/purge","/f/{id}:purge"],"args":{"properties":{"id":{}}}`

// operation reads one such as `GET /a/{id} "in":{…}`. Unless it has args, it has some that take any value.
func operation(t testing.TB, text string) rest.Operation {
	t.Helper()
	parts := append(strings.SplitN(text, " ", 3), "")
	o := rest.Operation{Method: parts[0], Path: parts[1], Args: []byte(`{"properties":{"id":{},"a":{},"b":{}}}`)}
	if err := json.Unmarshal([]byte("{"+parts[2]+"}"), &o); err != nil {
		t.Fatal(err)
	}
	return o
}

// request returns a call as its address below base, the header A and its body; or else the refusal.
func request(t *testing.T, text, args string) string {
	t.Helper()
	e, err := rest.Compile(operation(t, text))
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	siblings := []rest.Operation{{Method: "GET", Path: "/o/export"}, {Method: "GET", Path: "/o/{id}.csv"}, {Method: "GET", Path: "/{any}/{id}"}, {Method: "PUT", Path: "/o/bulk"}}
	r, err := e.Request(t.Context(), base, siblings, []byte(args))
	if err != nil {
		return "refused: " + err.Error()
	}
	body, _ := io.ReadAll(r.Body)
	return strings.Join(strings.Fields(strings.TrimPrefix(r.URL.String(), base)+" "+r.Header.Get("A")+" "+r.Header.Get("Content-Type")+" "+string(body)), " ")
}

func TestArgumentsGoToTheirPlaces(t *testing.T) {
	const form = `"content_type":"application/x-www-form-urlencoded"`
	for _, c := range [][3]string{
		{"GET /o/{id}", `{"id":"A 1?x#y:z;%2F","a":"&b=2 +ü"}`, "o/A%201%3Fx%23y%3Az%3B%252F?a=%26b%3D2%20%2B%C3%BC"},
		{"GET /größe/{id}", `{"id":9007199254740993,"a":1e3,"b":1.50}`, "gr%C3%B6%C3%9Fe/9007199254740993?a=1000&b=1.50"},
		{"GET /o/{id}", `{"id":"bulk","a":null,"b":false}`, "o/bulk?b=false"},
		{"GET /o/{id}", `{"id":[1,2],"a":["x","y"],"b":{"id":7,"c":[1]}}`, "o/1%2C2?a=x&a=y&b%5Bc%5D%5B0%5D=1&b%5Bid%5D=7"},
		{`GET /o "style":{"a":"pipe","b":"brackets"}`, `{"a":[1,2],"b":[3]}`, "o?a=1%7C2&b%5B0%5D=3"},
		{`GET /p/{id} "style":{"id":"slashes"}`, `{"id":"team/site"}`, "p/team%2Fsite"},
		{"GET /o", `null`, "o"},
		{"GET /o", `{"a":[1,null],"b":[]}`, "o?a=1"},
		{`DELETE /o "style":{"a":"comma"}`, `{"a":[]}`, "o?a="},
		{`GET /o "args":{"properties":{"a":{}},"required":["a"]}`, `{"a":null}`, "o"},
		{files, `{"id":"https://purge/a"}`, "f/https%3A%2F%2Fpurge%2Fa"},
		{"DELETE /o/{id}", `{"id":1,"a":2}`, "o/1?a=2"},
		{"POST /o/{id}", `{"id":1,"a":"<ü>","b":null}`, `o/1 application/json {"a":"<ü>","b":null}`},
		{"POST /o/{id}", `{"id":1,"a":1,"a":9007199254740993}`, `o/1 application/json {"a":9007199254740993}`},
		{`POST /o/{id} "in":{"id":["body"],"a":["header","query"]}`, `{"id":1,"a":"x"}`, `o/1?a=x x application/json {"id":1}`},
		{`POST /o/{id} "in":{"a":["query"],"b":["query"]}`, `{"id":1}`, "o/1"},
		{`PUT /o/{id} "in":{"a":["whole_body"],"b":["query"]}`, `{"id":1,"a":[1]}`, "o/1 application/json [1]"},
		{"POST /o " + form, `{"a":"1&b=2","b":{"k":"v"}}`, "o application/x-www-form-urlencoded a=1%26b%3D2&b%5Bk%5D=v"},
		{`POST /o "args":{"properties":{"a":{"multipleOf":0.01}}}`, `{"a":19.99}`, `o application/json {"a":19.99}`},
	} {
		if got := request(t, c[0], c[1]); got != c[2] {
			t.Errorf("%s with %s:\n got %s\nwant %s", c[0], c[1], got, c[2])
		}
	}
}

func TestTheServersQueryStays(t *testing.T) {
	e, _ := rest.Compile(operation(t, "GET /o"))
	r, err := e.Request(t.Context(), "https://shop.example?v=2", nil, []byte(`{"a":1}`))
	if err != nil || r.URL.String() != "https://shop.example/o?v=2&a=1" {
		t.Errorf("got %v, %v", r, err)
	}
}

func TestArgumentsAreRefused(t *testing.T) {
	const whole = `PUT /o/{id} "in":{"a":["whole_body"],"b":["query"]}`
	const typed = `POST /o "args":{"properties":{"a":{"type":"integer","maximum":50}},"required":["a"],"additionalProperties":true}`
	for _, c := range [][3]string{
		{"GET /o/{id}", `{}`, "id is needed"},
		{"GET /o/{id}", `{"id":" "}`, "id is needed"},
		{"GET /o/{id}", `{"id":[]}`, "id is needed"},
		{"GET /o/{id}", `{"id":".."}`, "has a . or .."},
		{"GET /o/{id}", `{"id":"..;x"}`, "has a . or .."},
		{"GET /o/{id}{a}", `{"id":".","a":"."}`, "has a . or .."},
		{`GET /o/{id} "style":{"id":"slashes"}`, `{"id":"a/../b"}`, "has a . or .."},
		{"GET /o/{id}", `{"id":"1/refund"}`, "has a slash"},
		{"GET /o/{id}", `{"id":"1\\refund"}`, "has a slash"},
		{"GET /o/{id}", `{"id":"1\u0000"}`, "control character"},
		{"GET /o/{id}", `{"id":{"a":1}}`, "single value"},
		{"GET /o/{id}", `{"id":"Export"}`, "another operation"},
		{"GET /o/{id}", `{"id":"7.csv"}`, "another operation"},
		{"HEAD /o/{id}", `{"id":"export.json"}`, "another operation"},
		{`GET /{id} "style":{"id":"slashes"}`, `{"id":"o/export"}`, "another operation"},
		{`PUT /o/{id} "in":{"a":["whole_body"],"b":["query"]}`, `{"id":1,"a":{"ID":2}}`, "same value as the argument id"},
		{`GET /o "in":{"a":["header"]}`, `{"a":" prod"}`, "without blanks"},
		{`GET /u/{id} "except_paths":["/u/logout"]`, `{"id":"logout"}`, "another operation"},
		{`GET /o "in":{"a":["header"]}`, `{"a":"x\r\nHost: other"}`, "one line of text"},
		{`GET /o "style":{"a":"comma"}`, `{"a":["1,2"]}`, "separates the items"},
		{"GET /o", `{"a":{"x][y":1}}`, "key with a bracket"},
		{"GET /o", `{"a":"` + strings.Repeat("x", 70_000) + `"}`, "at most 65536 are sent"},
		{"GET /o", `[]`, "not an object"},
		{"GET /o", `{"a":1e999999}`, "out of range"},
		{"GET /o", `{"a":` + strings.Repeat("[", 60) + strings.Repeat("]", 60) + `}`, "levels deep"},
		{typed, `{"a":1,"A":500}`, `no argument "A"`},
		{typed, `{"a":"1"}`, "at '/a': got string, want integer"},
		{typed, `{"a":51}`, "maximum"},
		{typed, `{}`, "missing property 'a'"},
		{whole, `{"id":1,"a":{"_Method":"DELETE"}}`, "the request's method"},
		{whole, `{"id":1,"a":{"b":90}}`, "same value as the argument b"},
		{whole, `{"id":1,"a":{"b":null},"b":null}`, "same value as the argument b"},
		{"DELETE /o", `{"a":[]}`, "empty list"},
		{"DELETE /o", `{"a":{"ids":[null],"state":"open"}}`, "empty list"},
		{`GET /o "args":{"properties":{"a":{}},"required":["a"]}`, `{"a":[]}`, "missing property 'a'"},
		{`POST /o "in":{"a":["query","body"]}`, `{"a":null}`, "several places"},
		{files, `{"id":"a//purge"}`, "another operation"},
		{files, `{"id":"a\\purge"}`, "another operation"},
		{files, `{"id":"a/b/purge.json/"}`, "another operation"},
		{files, `{"id":"a/purge;x"}`, "another operation"},
		{"GET /o", `{"a":[{},{"n":2}]}`, "take its place"},
		{`POST /o "content_type":"` + rest.Form + `"`, `{"a":[]}`, "empty list"},
		{"DELETE /o/{id}", `{"id":";x"}`, "another operation"},
		{files, `{"id":"a/b:purge"}`, "another operation"},
		{`GET /p/{id}/f/{a} "style":{"id":"slashes","a":"slashes"},"except_paths":["/p/{id}/f/{a}/raw"]`, `{"id":"x/y","a":"a/b/raw"}`, "another operation"},
		{"DELETE /o/{id}", `{"id":[null,5]}`, "single value"},
		{files, `{"id":"/"}`, "another operation"},
	} {
		if got := request(t, c[0], c[1]); !strings.HasPrefix(got, "refused") || !strings.Contains(got, c[2]) {
			t.Errorf("%s with %.80s: got %.200s, want a refusal with %q", c[0], c[1], got, c[2])
		}
	}
}

func TestOperationsAreRefused(t *testing.T) {
	for text, key := range map[string]string{
		"TRACE /o": "method", `GET /o "in":{"a":["body"]}`: "method",
		"GET o": "path", "GET //other.example/o": "path", "GET /o?a=1": "path", "GET /o/../admin": "path", "GET /o/%2e%2e": "path", "GET /o/:id": "path",
		"GET /o/{id": "path", "GET /o/{other}": "path", "GET /o/${secret:a}": "path", "GET /100%": "path", `GET /o "except_paths":["x"]`: "except_paths",
		`GET /o "in":{"c":["query"]}`: "in", `GET /o "style":{"c":"comma"}`: "style", `POST /o "in":{"a":["whole_body"]}`: "in",
		`POST /o "content_type":"text/xml"`: "content_type",

		`GET /o "args":{"type":"string"}`:                                                     "args",
		`GET /o "args":{"id":{"type":"string"}}`:                                              "args",
		`GET /o "args":{"properties":{"a":{"type":"text"}}}`:                                  "args",
		`GET /o "args":{"type":"object","required":["a"]}`:                                    "args",
		`GET /o "args":{"type":"object","allOf":[{"$ref":"#"}]}`:                              "args",
		`POST /o "args":{"properties":{"_method":{}}}`:                                        "args",
		`GET /o "args":{"properties":{"Host":{}}},"in":{"Host":["header"]}`:                   "args",
		`GET /o "args":{"properties":{"X_HTTP_Method":{}}},"in":{"X_HTTP_Method":["header"]}`: "args",
	} {
		_, err := rest.Compile(operation(t, text))
		if wrong, ok := errors.AsType[*rest.KeyError](err); !ok || wrong.Key != key || wrong.Fix == "" {
			t.Errorf("%s: got %v, want a problem of %s", text, err, key)
		}
	}
}

// Whatever the values are, a server that decodes the request finds the same operation, and the same values.
func FuzzValuesStayInTheirPlaces(f *testing.F) {
	f.Add("A-17", "a&b=c")
	f.Add("%2e%2e", "#@other.example")
	e, _ := rest.Compile(operation(f, "GET /o/{id}/lines"))
	f.Fuzz(func(t *testing.T, id, a string) {
		args, _ := json.Marshal(map[string]string{"id": id, "a": a})
		var sent map[string]string // without invalid UTF-8
		json.Unmarshal(args, &sent)
		r, err := e.Request(t.Context(), base, nil, args)
		if err != nil {
			return
		}
		u, err := url.Parse(r.URL.String())
		if err != nil || u.Host != "shop.example" || u.Path != "/api/o/"+sent["id"]+"/lines" || strings.Count(u.JoinPath().Path, "/") != 4 ||
			len(u.Query()) != 1 || u.Query().Get("a") != sent["a"] {
			t.Errorf("%s went to %s: %v", args, r.URL, err)
		}
	})
}

func FuzzCompile(f *testing.F) {
	f.Add("/o/{id}.{a}", []byte(`{"properties":{"id":{"pattern":"^a"},"a":{"enum":[1]}}}`))
	f.Fuzz(func(t *testing.T, path string, schema []byte) {
		e, err := rest.Compile(rest.Operation{Method: "POST", Path: path, Args: schema})
		if err != nil {
			return
		}
		r, err := e.Request(t.Context(), base, []rest.Operation{e.Operation}, []byte(`{"id":"a","a":1}`))
		if err == nil && (r.URL.Host != "shop.example" || !strings.HasPrefix(r.URL.Path, "/api/") || r.URL.RawQuery != "") {
			t.Errorf("%s went to %s", path, r.URL)
		}
	})
}

func TestASchemaReadsNoFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "meta.json")
	if err := os.WriteFile(file, []byte(`{}`), 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := rest.Compile(operation(t, `GET /o "args":{"type":"object","$schema":"file://`+file+`"}`)); err == nil {
		t.Error("the file was read")
	}
}

func TestWhichPathsAnOperationCanSpell(t *testing.T) {
	const plain, slashes = "GET /b/{id}", `GET /b/{id} "style":{"id":"slashes"}`
	for c, want := range map[[2]string]bool{
		{plain, "/b/all"}: true, {plain, "/b/{name}"}: false, {plain, "/b/{id}/log"}: false, {plain, "/b"}: false,
		{slashes, "/b/{id}/log"}: true, {slashes, "/c/{id}/log"}: false,
	} {
		if got := operation(t, c[0]).CanSpell(c[1]); got != want {
			t.Errorf("%s: got %t", c, got)
		}
	}
}

func TestArgumentsThatExpandAreRefusedEarly(t *testing.T) {
	repeatsKey := `{"a":{"` + strings.Repeat("k", 20_000) + `":[0` + strings.Repeat(",0", 10_000) + `]}}`
	for text, args := range map[string]string{
		"GET /o": repeatsKey,
		`POST /o "content_type":"` + rest.Form + `"`:                                               repeatsKey,
		`POST /o "args":{"properties":{"a":{"additionalProperties":{"items":{"type":"string"}}}}}`: repeatsKey,
		"GET /o/{id}": `{"id":[0` + strings.Repeat(",1e999", 50_000) + `]}`,
	} {
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		got := request(t, text, args)
		runtime.ReadMemStats(&after)

		if took := after.TotalAlloc - before.TotalAlloc; !strings.HasPrefix(got, "refused") || took > 100<<20 {
			t.Errorf("%s: %.80s, after %d MiB", text, got, took>>20)
		}
	}
}
