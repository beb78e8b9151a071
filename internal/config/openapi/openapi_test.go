package openapi_test

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"

	"golang.org/x/text/encoding/unicode"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/openapi"
	"github.com/seat-tenure/tenure/internal/config/rest"
)

const components = `components:
  schemas:
    Money: {type: number, minimum: 0, exclusiveMinimum: true, nullable: true, example: {$ref: nowhere.yaml}}
    Base: {type: object, required: [id, eur], properties: {id: {type: string, readOnly: true}, eur: {$ref: "#/components/schemas/Money"}}}
    Tree: {properties: {parent: {$ref: "#/components/schemas/Tree"}}}
    A: {$ref: "#/components/schemas/B"}
    B: {$ref: "#/components/schemas/A"}
    Vehicle: {discriminator: {propertyName: kind, mapping: {lorry: Lorry}}, required: [kind], properties: {kind: {type: string}}}
    Lorry: {allOf: [{$ref: "#/components/schemas/Vehicle"}, {properties: {axles: {type: integer}}}]}
    Bike: {allOf: [{$ref: "#/components/schemas/Vehicle"}, {properties: {bell: {type: boolean}}}]}
    Malformed: {required: true}
  securitySchemes: {key: {type: apiKey, in: header, name: X-Key}, query: {type: apiKey, in: query, name: key}}
`

func document(path, operation string) string {
	return fmt.Sprintf("openapi: 3.0\npaths:\n  %q: {%s}\n  /o/export: {get: {}}\n  /p/{ref}/log: {get: {}}\n%s", path, operation, components)
}

func body(schema string) string {
	return "post: {requestBody: {required: true, content: {application/json: {schema: " + schema + "}}}, responses: {200: {$ref: nowhere.yaml}}}"
}

func ref(name string) string { return `{$ref: "#/components/schemas/` + name + `"}` }

// imported returns the operation at path as the company file gives it back, with what was left out; or else the reason.
func imported(t *testing.T, text, path string, files fstest.MapFS) string {
	t.Helper()
	doc, err := openapi.Parse([]byte(text))
	if err != nil {
		return "refused: " + err.Error()
	}
	if files != nil {
		doc.ReadFile = func(name string) ([]byte, error) { return fs.ReadFile(files, name) }
	}
	entries, unseen := doc.Entries()
	for _, e := range entries {
		if e.Path != path {
			continue
		}
		one, err := doc.Import("s", e, entries)
		if err != nil {
			return "refused: " + err.Error()
		}
		var notes []string
		for _, note := range one.Notes {
			notes = append(notes, note.Text)
		}

		return strings.TrimSpace(applied(t, one.Operation) + " " + strings.Join(notes, "; "))
	}
	return fmt.Sprint("refused: ", unseen)
}

func applied(t *testing.T, o rest.Operation) string {
	t.Helper()
	block, err := openapi.Block("s", "https://s.example", openapi.Login{Credentials: []openapi.Credential{{Header: "X-Key"}}}, []rest.Operation{o})
	if err != nil {
		t.Fatal(err)
	}
	c, err := company.Parse("block", append(block, "company: {name: A}\nroles: [{handle: a, runner: {exec: [a]}, servers: [s]}]\n"...))
	if err != nil {
		t.Fatalf("%v in\n%s", err, block)
	}
	got, _ := json.Marshal(c.Roles[0].Servers[0].Operations[0])
	if want, _ := json.Marshal(o); string(got) != string(want) {
		t.Errorf("the company file has\n%s\nin place of\n%s", got, want)
	}
	return strings.ReplaceAll(string(got), `"`, "")
}

func TestOperationsAreImported(t *testing.T) {
	const money = "eur:{exclusiveMinimum:0,type:[number,null]}"
	for _, c := range [][3]string{
		{"/o/{id}", `parameters: [{name: id, in: path, schema: {type: string}}], get: {summary: Find., description: "Find. More.", parameters: [{name: id, in: path, schema: {type: integer}}]}`,
			"{method:GET,path:/o/{id},description:Find. More.,except_paths:[/o/export],args:{properties:{id:{type:integer}},required:[id],type:object}}"},
		{"/o", body("{allOf: [" + ref("Base") + ", {properties: {example: {type: string}}}]}"), "args:{properties:{" + money + ",example:{type:string}},required:[eur],type:object}"},
		{"/o", body("{oneOf: [{required: [a, b], properties: {a: {type: string}, b: {}}}, {required: [a], properties: {a: {type: integer}}}, {type: 'null'}]}"),
			"{properties:{a:{anyOf:[{type:string},{type:integer}]},b:{}},required:[a],"},
		{"/o/{eur}", "parameters: [{name: eur, in: path, schema: {type: integer}}], " + body(ref("Base")), "in:{eur:[body]},args:{properties:{eur:{exclusiveMinimum:0,type:integer}}"},
		{"/o", body("{type: array}"), "in:{body:[whole_body]},args:{properties:{body:{items:{},type:array}}"},
		{"/o", body(`{properties: {a: {pattern: "^(?!x)", maximum: 9223372036854775807, minimum: 0.0000001, enum: [2024-01-01, "no", "1e3", "\x85✅👍"]}}}`), "a:{enum:[2024-01-01,no,1e3,\u0085✅👍],minimum:0.0000001}"},
		{"/o", "get: {parameters: [{name: a, in: query, explode: false, schema: {type: array}}, {name: b, in: query, style: deepObject, schema: {type: array}}]}", "style:{a:comma,b:brackets}"},
		{"/o", "post: {parameters: [{name: a, in: query}, {name: b, in: header}, {name: Idempotency-Key, in: header, required: true}]}", "in:{a:[query],b:[header]},args:{properties:{a:{},b:{}},"},
		{"/o", "get: {security: [{key: []}], parameters: [{name: x-key, in: header}, {name: s, in: cookie}]}", "{method:GET,path:/o} is imported without s, because it is in a cookie"},
		{"/o", "post: {requestBody: {content: {text/xml: {}, application/x-www-form-urlencoded: {schema: {properties: {a: {}}}}}}}", "content_type:application/x-www-form-urlencoded,args:{properties:{a:{}}"},
		{"/o", "get: {requestBody: {content: {application/x-www-form-urlencoded: {schema: {additionalProperties: false}}}}}", "{method:GET,path:/o}"},
		{"/o", "get: {security: [{query: []}], parameters: [{name: key, in: query, required: true}]}", "{method:GET,path:/o} takes the key"},
		{"/o", "get: {parameters: [{name: pageable, in: query, required: true, schema: {properties: {size: {}}}}]}", "args:{properties:{size:{}},type:object}"},
		{"/p/{ref}", "get: {parameters: [{name: ref, in: path, x-multi-segment: true}]}", "style:{ref:slashes},except_paths:[/p/{ref}/log],"},
		{"/o", "get: {security: [{query: []}, {key: []}], parameters: [{name: a, in: cookie}]}", "path:/o} is imported without a"},
		{"/o", `$ref: "#/paths/~1o~1export"`, "{method:GET,path:/o}"},
	} {
		if got := imported(t, document(c[0], c[1]), c[0], nil); strings.HasPrefix(got, "refused") || !strings.Contains(got, c[2]) {
			t.Errorf("%s:\n got %s\nwant %s", c[1], got, c[2])
		}
	}
}

func TestOperationsThatCannotBeToolsSayWhy(t *testing.T) {
	for operation, want := range map[string]string{
		body("{$ref: 'other.yaml#/A'}"):         "refers to the file other.yaml; --follow-files",
		"$ref: other.yaml":                      "refers to the file other.yaml",
		"options: {}":                           "its method is OPTIONS",
		"query: {}":                             "its method is QUERY",
		"additionalOperations: {COPY: {}}":      "its method is COPY",
		"get: {parameters: [null]}":             "has no name",
		"get: {parameters: [" + ref("A") + "]}": "back to itself",
		"get: {parameters: [{name: _method, in: query, required: true}]}": "may not set that",
		"get: {parameters: [{name: a, in: querystring, required: true}]}": "querystring",
		"post: {requestBody: {content: {multipart/form-data: {}}}}":       "multipart/form-data without named fields",
		form(rest.Multipart, "{scan: {format: binary}}", ""):              "cannot upload",
	} {
		if got := imported(t, document("/o", operation), "/o", nil); !strings.HasPrefix(got, "refused") || !strings.Contains(got, want) {
			t.Errorf("%.100s: got %s, want a refusal with %q", operation, got, want)
		}
	}
}

func TestSchemasThatDoubleAreShortened(t *testing.T) {
	text := "openapi: 3.1.0\npaths: {/o: {" + body(ref("S0")) + "}}\ncomponents:\n  schemas:\n    S20: {}\n"
	for i := range 20 {
		text += fmt.Sprintf("    S%d: {properties: {a: %s, b: %[2]s}}\n", i, ref(fmt.Sprint("S", i+1)))
	}
	if got := imported(t, text, "/o", nil); !strings.Contains(got, "is shortened to") || !strings.Contains(got, "check a.a.a") || len(got) > openapi.DefaultToolSize {
		t.Errorf("got %.200s", got)
	}
}

func TestFilesAreReadOnlyIfAsked(t *testing.T) {
	files := fstest.MapFS{"models/a.yaml": {Data: []byte("properties: {b: {$ref: 'b.json#/B'}}")}, "models/b.json": {Data: []byte(`{"B":{"type":"string"}}`)}}
	if got := imported(t, document("/o", body("{$ref: ./models/a.yaml}")), "/o", files); !strings.Contains(got, "{b:{type:string}}") {
		t.Errorf("got %s", got)
	}
	if got := imported(t, document("/o", body("{$ref: 'http://127.0.0.1:1/models/a.yaml'}")), "/o", files); !strings.Contains(got, "nothing is fetched") {
		t.Errorf("got %s", got)
	}
}

func TestDocumentsAsEditorsSaveThem(t *testing.T) {
	text := document("/o", "get: {summary: Größe}")
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
	for _, saved := range []string{
		"\ufeff" + strings.ReplaceAll(text, "\n", "\r\n"), utf16, text + strings.Repeat("a: 1\n", 50_000),
		"x: &x {summary: Größe}\n" + document("/o", "get: {<<: *x}"),
		"\ufeff{\n\t\"openapi\": \"3.1.1\", \"paths\": {\"\\/o\": {\"get\": {\"summary\": \"Größe\"}}}}",
	} {
		if got := imported(t, saved, "/o", nil); !strings.Contains(got, "description:Größe") {
			t.Errorf("%.30q: got %s", saved, got)
		}
	}
}

func TestDocumentsAreRefused(t *testing.T) {
	aliases := "openapi: 3.0.0\na0: &a0 [x, x]\n"
	for i := range 30 {
		aliases += fmt.Sprintf("a%d: &a%[1]d [*a%d, *a%[2]d]\n", i+1, i)
	}
	for text, want := range map[string]string{
		"openapi: Gr\xf6\xdfe": "save it as UTF-8",
		"":                     "no OpenAPI document",
		"<html></html>":        "no OpenAPI document",
		"swagger: '1.2'":       "only 2.0 to 3.2",
		"a: &a " + strings.Repeat("y", 1<<20) + "\nb: [" + strings.Repeat("*a, ", 70) + "]": "aliasing",
		"a: [" + strings.Repeat("1,", 4<<20) + "]":                                          "keys and values",
		"openapi: 4.0.0":     "only 2.0 to 3.2",
		"{\n\"openapi\": [}": "line 2 is not JSON",
		aliases:              "aliasing",
		"a: &a [*a]":         "itself",
		"a: " + strings.Repeat("[", 200) + strings.Repeat("]", 200): "levels deep",
		strings.Repeat(" ", openapi.MaxDocument+1):                  "larger than 32 MiB",
	} {
		if _, err := openapi.Parse([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.30q: got %v, want %q", text, err, want)
		}
	}
}

func TestNames(t *testing.T) {
	for e, want := range map[openapi.Entry]string{
		{ID: "issues/create"}:                     "issues_create",
		{ID: "read_items__id__get"}:               "read_items__id__get",
		{Method: "GET", Path: "/orders/{id}"}:     "get_orders_id",
		{ID: "注文", Method: "PUT", Path: "/order"}: "put_order",
	} {
		if got := e.Name("shop"); got != want {
			t.Errorf("%v is named %s, want %s", e, got, want)
		}
	}
	long := strings.Repeat("x", 70)
	if a, b := (openapi.Entry{ID: long + "a"}).Name("shop"), (openapi.Entry{ID: long + "b"}).Name("shop"); a == b || !rest.ValidName("shop", a) {
		t.Errorf("long names became %s and %s", a, b)
	}
}

// What is imported can be called.
func FuzzImport(f *testing.F) {
	f.Add(document("/o/{id}", body(ref("Base"))))
	f.Add(`{"openapi":"3.1.0","paths":{"/o":{"get":{"parameters":[{"name":"a","in":"query","schema":{"type":["array","null"],"items":true}}]}}}}`)
	f.Add(document("/o", body(ref("Vehicle"))))
	f.Add(swagger("post: {parameters: [&a {name: 'a[]', in: formData, type: array}, {<<: *a, in: query}]}"))
	f.Fuzz(func(t *testing.T, text string) {
		doc, err := openapi.Parse([]byte(text))
		if err != nil {
			return
		}
		entries, _ := doc.Entries()
		for _, e := range entries {
			one, err := doc.Import("s", e, entries)
			if err != nil {
				continue
			}
			if _, err := rest.Compile(one.Operation); err != nil || !rest.ValidName("s", one.Name) {
				t.Errorf("%s was imported as %q: %v", e, one.Name, err)
			}
		}
	})
}
