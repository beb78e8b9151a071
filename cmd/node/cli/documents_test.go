package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

const shopDir = "../../../examples/shop/"

func importOpenAPI(t *testing.T, args ...string) (stdout, stderr string, code int) {
	return runHere(t, append([]string{"company", "import-openapi"}, args...)...)
}

func TestTheShopHasTheOperationsOfItsOpenAPIDocument(t *testing.T) {
	block, _, _ := importOpenAPI(t, shopDir+"openapi.yaml", "--server", "shop")
	example, _ := os.ReadFile(shopDir + "company.yaml")
	var described []string
	for _, doc := range []string{string(example), block + "company: {name: A}\nroles: [{handle: support, servers: [shop], runner: {exec: [a]}}]"} {
		c, err := company.Parse("company.yaml", []byte(doc))
		if err != nil {
			t.Fatal(err)
		}
		role, _ := c.Role("support")
		var value any // so that keys are sorted
		encoded, _ := json.Marshal(role.Servers[0].Operations)
		json.Unmarshal(encoded, &value)
		described = append(described, fmt.Sprint(role.Servers[0].URL, value))
	}
	if described[0] != described[1] {
		t.Errorf("company.yaml has\n%s\nand openapi.yaml\n%s", described[0], described[1])
	}
}

func TestImportOpenAPI(t *testing.T) {
	file := fileOf(t, "api.yaml", `openapi: 3.0.3
servers: [{url: /v1}]
paths:
  /a: {get: {operationId: getA}, put: {operationId: getA}, post: {operationId: upload, requestBody: {content: {image/png: {}}}}}
  /b: {get: {operationId: beside, parameters: [$ref: p.yaml]}, put: {operationId: above, parameters: [$ref: ../p.yaml]}}
  /c: {get: {operationId: elsewhere, servers: [{url: "https://other.example"}], security: [{a: [], b: []}, {c: []}]}}
  /d: {get: {operationId: twice, security: [{q: []}, {a: [], a2: [], k: [], l: []}]}}
components: {securitySchemes: {q: {type: apiKey, in: query, name: q}, a2: {type: oauth2}, k: {type: apiKey, in: cookie, name: k}, l: {type: apiKey, in: cookie, name: l},
  a: {type: http, scheme: basic}, b: {type: apiKey, in: header, name: B}, c: {type: apiKey, in: header, name: C}}}
`)
	writeFile(t, filepath.Join(filepath.Dir(file), "p.yaml"), "{name: p, in: query}")
	writeFile(t, filepath.Join(filepath.Dir(file), "../p.yaml"), "{name: p, in: query}")
	for _, c := range []struct {
		args     string
		code     int
		out, err string
	}{
		{"--list", 0, "upload +POST +/a", "^$"},
		{"", 2, "^$", "--server"},
		{"--server s", 0, `url: "https://s.example/v1"\n.*\n +operations:\n +getA:\n +method: GET\n +path: /a\n +twice:`, "upload cannot be a tool: its body is image/png(?s:.*)give --url(?s:.*)another has the name getA"},
		{"--server s --operations getA", 1, "^$", "names 2 operations"},
		{"--server s --operations elsewhere=far", 0, `{Authorization: "Basic \${secret:s}", B: "\${secret:s-2}"}\n +operations:\n +far:\n`, "uncomment headers"},
		{"--server s --operations elsewhere=zurück", 1, "^$", "cannot name a tool"},
		{"--server s --operations twice", 0, `{Authorization: "Basic [^"]*", Cookie: "k=[^"]*; l=[^"]*"}`, "uncomment headers"},
		{"--server s --operations uplod", 1, "^$", "did you mean upload"},
		{"--server s --operations elsewhere,upload", 1, "^$", "upload cannot be a tool"},
		{"--server s --operations elsewhere --url ftp://s", 1, "^$", "is not a server's address"},
		{"--server s --operations beside", 1, "^$", "--follow-files"},
		{"--server s --operations beside --follow-files --url http://s", 0, `"http://s"(?s:.*)"?p"?: {}`, "^$"},
		{"--server s --operations beside --follow-files --url http://s/v1/b/", 0, "path: /b", "/v1/b/b, which has /b twice"},
		{"--server s --operations beside --follow-files --url http://b/web", 0, "path: /b", "^$"},
		{"--server s --operations above --follow-files", 1, "^$", "within the document's folder"},
	} {
		out, errs, code := importOpenAPI(t, append([]string{file}, strings.Fields(c.args)...)...)
		if code != c.code || !regexp.MustCompile(c.out).MatchString(out) || !regexp.MustCompile(c.err).MatchString(errs) {
			t.Errorf("%s: exit %d with\n%s%s", c.args, code, out, errs)
		}
	}
}
