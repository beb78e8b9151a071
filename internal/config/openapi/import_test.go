package openapi_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/openapi"
	"github.com/seat-tenure/tenure/internal/config/rest"
)

func form(contentType, properties, encoding string) string {
	return fmt.Sprintf("post: {requestBody: {content: {%s: {schema: {properties: %s}, encoding: {%s}}}}}", contentType, properties, encoding)
}

func swagger(operation string) string {
	return `swagger: 2.0
basePath: /v2
consumes: [application/vnd.depot+json]
securityDefinitions: {app: {type: oauth2, flow: application, tokenUrl: /token}, broken: {type: oauth2, flow: 7}}
parameters: {bays: {name: bays, in: formData, required: true, type: array, collectionFormat: pipes}}
definitions: {Crate: {properties: {label: {type: string, x-nullable: true}}}}
paths: {/z: {get: {parameters: 3}}, /o: {` + operation + "}}"
}

// expect checks that the operation at path is imported, and that it has each of the texts, or its notes do.
func expect(t *testing.T, text, path string, wanted ...string) {
	t.Helper()
	got := imported(t, text, path, nil)
	for _, want := range wanted {
		if strings.HasPrefix(got, "refused") || !strings.Contains(got, want) {
			t.Errorf("\n got %s\nwant %s", got, want)
		}
	}
}

func TestArgumentsGetNamesThatModelsAccept(t *testing.T) {
	for _, c := range [][]string{
		{"/o", "get: {parameters: [{name: $top, in: query}, {name: Top, in: query}, {name: day<, in: query}]}", "names:{day_lt:day", "top_2:$top}", "has new names", "offers $top as top_2"},
		{"/o/{straße}", "put: {}", "path:/o/{stra_e}"},
		{"/o/{bay}", body("{properties: {bay: {}}}"), "in:{bay:[body]}", "sends one value of bay in the path and the body"},
		{"/o/{bay}", body("{properties: {bay: {type: object}}}"), "names:{body_bay:bay}", "rules and bind must name that too"},
		{"/o/{bay}", "parameters: [{name: bay, in: path, schema: {type: string}}], " + body("{properties: {bay: {type: integer}}}"), "{properties:{bay:{type:integer}}"},
		{"/o?mode=fast#2", "get: {}", "path:/o,args:{properties:{mode:{enum:[fast],type:string}},required:[mode]"},
	} {
		expect(t, document(c[0], c[1]), c[0], c[2:]...)
	}
}

func TestHardSchemasAreImportedOrNoted(t *testing.T) {
	for _, c := range [][]string{
		{ref("Tree"), "check parent, because the schema contains itself"},
		{ref("A"), "check its body"},
		{ref("Missing"), "which the document does not have"},
		{strings.Repeat("{items: ", 60) + strings.Repeat("}", 60), "nested too deeply"},
		{"{properties: {a: {required: true, type: String, enum: [1], maxLength: '3'}, b: {type: date}}}", "{a:{enum:[1],maxLength:3,type:string},b:{}},required:[a]"},
		{"{properties: {a: {type: string, enum: [01, 1.10, 2e3], default: 01}, b: {enum: [01, 1.10], maximum: 2e3}}}", "a:{default:01,enum:[01,1.10,2e3],", "b:{enum:[1,1.1],maximum:2000}"},
		{"{properties: {a: {allOf: [" + ref("Base") + ", {required: [id]}]}}}", "id:{type:string}},required:[eur]"},
		{"{required: [id], properties: {a: {}, id: {allOf: [{readOnly: true}]}}}", "args:{properties:{a:{}},type:object}"},
		{ref("Vehicle"), "axles:", "bell:", "enum:[lorry]", "enum:[Bike]", "required:[kind]"},
		{ref("Bike"), "{properties:{bell:{type:boolean},kind:{type:string}}"},
		{"{properties: {a: {}}, if: {required: [a]}, then: {properties: {b: {}}}}", "{a:{},b:{}}", "has conditions"},
		{"{properties: {a: {}}, required: [b], additionalProperties: true}", "takes others", "requires b without"},
	} {
		expect(t, document("/o", body(c[0])), "/o", c[1:]...)
	}
}

func TestBodiesAndHeadersFollowTheDocument(t *testing.T) {
	for _, c := range [][]string{
		{form(rest.Form, "{a: {type: object}, b: {type: object}}", "b: {style: deepObject}"), "style:{a:json},"},
		{"get: {parameters: [{name: due, in: query, style: deepObject, schema: {type: object}}, {name: by, in: query, schema: {properties: {due: {enum: [up]}}}}]}",
			"due:{anyOf:[{type:object},{enum:[up]}]}", "two arguments named due"},
		{"get: {parameters: [{name: apiKey, in: query, required: true}]}", "passes through the model"},
		{form(rest.Multipart, "{a: {}, scan: {type: string, contentEncoding: binary}}", ""), "without scan"},
		{form(rest.Multipart, "{a: {}, scan: {format: binary}}", ""), "content_type:multipart/form-data", "without scan"},
		{"get: {parameters: [{name: a, in: query, content: {application/json: {}}}]}", "style:{a:json}"},
		{"put: {requestBody: {content: {application/json: {schema: {required: [a], properties: {a: {}, b: {}}}}}}}", "dependentRequired:{a:[a],b:[a]}", "b:{}},type:object", "does not always require a"},
		{"get: {parameters: [{name: accept, in: header, required: true, schema: {enum: [text/csv]}}]}", "needs the header accept: text/csv"},
		{"post: {requestBody: {content: {'*/*': {schema: {type: string}}}}}", "in JSON's quotes"},
		{"get: {parameters: [{name: a, in: cookie, required: true}]}", "needs the cookie a"},
	} {
		expect(t, strings.Replace(document("/o", c[0]), "3.0", "3.2.0", 1), "/o", c[1:]...)
	}
}

func TestOnlyWhatNeedsAPersonIsAWarning(t *testing.T) {
	check := func(path, operation string, warns bool) {
		t.Helper()
		text := fmt.Sprintf("openapi: 3.1.0\npaths: {%q: {%s}}\n%s", path, operation, components)
		notes := importAll(t, text, 1, nil)[0].Notes
		if len(notes) != 1 || (notes[0].Kind == openapi.Warning) != warns {
			t.Errorf("%s %s: got %q, want one note, which is a warning: %t", path, operation, notes, warns)
		}
	}

	for _, operation := range []string{
		body(ref("Missing")),
		body("{properties: " + ref("Missing") + "}"),
		body("{type: string}"),
		body("{properties: {a: {}}, required: [b]}"),
		form(rest.Form, "{a: {type: array, items: {type: object}}}", ""),
		"post: {requestBody: {content: {'application/json; v=2': {}}}}",
		"get: {requestBody: {content: {application/json: {}}}}",
		"get: {security: [query: []]}",
		"get: {parameters: [{name: a, in: header}]}",
		"get: {parameters: [{name: a, in: cookie, required: true}]}",
		"get: {parameters: [{name: Accept, in: header, required: true}]}",
		"get: {parameters: [{name: apiKey, in: query, required: true}]}",
		"get: {parameters: [{name: a, in: query, schema: {type: object}}]}",
		"delete: {parameters: [{name: a, in: query, style: matrix, schema: {type: array}}]}",
	} {
		check("/o", operation, true)
	}
	check("/o/{bay}", body("{properties: {bay: {}}}"), true)

	for _, operation := range []string{
		body(ref("Tree")),
		body("{properties: {a: {}}, additionalProperties: true}"),
		body("{anyOf: [{properties: {a: {}}}, {type: array}]}"),
		form(rest.Multipart, "{a: {}, scan: {format: binary}}", ""),
		"put: {requestBody: {content: {application/json: {schema: {required: [a], properties: {a: {}}}}}}}",
		"get: {parameters: [{name: $top, in: query}]}",
		"get: {parameters: [{name: a, in: cookie}]}",
	} {
		check("/o", operation, false)
	}
	check("/o?mode=fast", "get: {}", false)
	check("/o#2", "get: {}", false)
}

func TestNoNoteAsksForAFixedMultipartHeader(t *testing.T) {
	header := "parameters: [{name: Content-Type, in: header, schema: {default: multipart/form-data}}], "
	one := importAll(t, document("/o", header+form(rest.Multipart, "{a: {}}", "")), 1, nil)[0]

	if len(one.Notes) > 0 {
		t.Errorf("got the notes %q", one.Notes)
	}
}

func TestSwaggerIsImported(t *testing.T) {
	for _, c := range [][]string{
		{"put: {parameters: [{name: c, in: body, schema: {$ref: '#/definitions/Crate'}}]}", "vnd.depot+json", "label:{type:[string,null]}"},
		{"parameters: [$ref: '#/parameters/bays'], post: {}", "urlencoded,style:{bays:pipe}", "required:[bays]"},
		{"get: {parameters: [{name: a, in: query, type: array}, {name: b, in: query, type: array, collectionFormat: multi}]}", "style:{a:comma},"},
		{"get: {parameters: [{name: a, in: query, type: array, collectionFormat: tsv}]}", "without a, because its style is tsv"},
	} {
		expect(t, swagger(c[0]), "/o", c[1:]...)
	}

	one := importAll(t, swagger("get: {security: [app: [read]]}"), 1, nil)[0]
	if one.URL != "/v2" || fmt.Sprint(one.Logins) != "[oauth with /token]" {
		t.Errorf("got the address %q and the logins %v", one.URL, one.Logins)
	}
}

// importAll returns the first count operations of a document.
func importAll(t testing.TB, text string, count int, read func(string) ([]byte, error)) (all []openapi.Import) {
	t.Helper()
	doc, err := openapi.Parse([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	doc.ReadFile = read

	entries, _ := doc.Entries()
	for _, e := range entries[:count] {
		one, err := doc.Import("s", e, entries)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, one)
	}

	return all
}

// depot returns a document with that many operations, and the file that has all their schemas.
func depot(operations int) (text string, shared []byte) {
	paths := []byte("openapi: 3.1.0\npaths:\n")
	for i := range operations {
		paths = fmt.Appendf(paths, "  /bay%d/{id}: {%s}\n", i, body(fmt.Sprintf("{$ref: 'shared.yaml#/S%d'}", i)))
		shared = fmt.Appendf(shared, "S%d:\n  properties:\n", i)
		for field := range 20 {
			shared = fmt.Appendf(shared, "    f%d:\n      type: string\n      description: A label on the crate.\n", field)
		}
	}

	return string(paths), shared
}

func TestASharedFileIsReadOnce(t *testing.T) {
	text, shared := depot(3)
	reads := 0
	importAll(t, text, 3, func(string) ([]byte, error) {
		reads++
		return shared, nil
	})

	if reads != 1 {
		t.Errorf("got %d reads, want 1", reads)
	}
}

func TestNoFileIsReadPastTheLimit(t *testing.T) {
	doc, err := openapi.Parse([]byte("openapi: 3.1.0\npaths: {/a: {$ref: a.yaml}, /b: {$ref: b.yaml}}"))
	if err != nil {
		t.Fatal(err)
	}

	reads := 0
	doc.ReadFile = func(string) ([]byte, error) {
		reads++
		return make([]byte, openapi.MaxDocument), nil
	}
	_, unseen := doc.Entries()

	if got := fmt.Sprint(unseen); reads != 1 || strings.Count(got, "larger than 32 MiB") != 2 {
		t.Errorf("got %d reads and %s, want 1 read and both paths refused", reads, got)
	}
}

func TestOtherWaysToSignInAreListed(t *testing.T) {
	imports := importAll(t, `openapi: 3.1.0
paths:
  /a: {get: {security: [staff: [], depot: []]}, put: {security: [staff: []]}}
  /b: {get: {security: [auditor: []]}}
components:
  securitySchemes:
    staff: {type: http, scheme: basic}
    depot: {type: apiKey, in: header, name: X-Depot}
    auditor: {type: http, scheme: bearer}
`, 3, nil)
	login, _ := openapi.ChooseLogin(imports)

	if got := fmt.Sprint(login.Alternatives(imports)); got != "[the header X-Depot: SECRET]" {
		t.Errorf("got %s", got)
	}
}

func BenchmarkImport(b *testing.B) {
	for _, times := range []int{1, 10} {
		text, shared := depot(50 * times)
		b.Run(fmt.Sprint(times, "x"), func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				importAll(b, text, 50*times, func(string) ([]byte, error) { return shared, nil })
			}
		})
	}
}
