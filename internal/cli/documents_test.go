package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/company"
)

const shopDir = "../../examples/shop/"

func TestPageSync(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS(shopDir+"help")); err != nil {
		t.Fatal(err)
	}
	for i := range 110 { // more than one page of the list
		writeFile(t, filepath.Join(dir, fmt.Sprint("a", i, ".md")), "Nothing.")
	}
	node := startFleetNode(t, "a", externalBroker(t), fileOf(t, "company.yaml", `company: {name: Acme}
estate: {}
roles: [{handle: support, documents: [help/], runner: {exec: [sh, -c, 'read -r _; echo "{\"type\":\"done\"}"']}}]
`))
	node.awaitReady()
	run := func(line string, code int, want string) {
		t.Helper()
		out, errs, got := node.tenure(strings.Fields(strings.ReplaceAll(line, "DIR", dir))...)
		if got != code || !regexp.MustCompile(want).MatchString(out+errs) {
			t.Errorf("%s: exit %d with\n%s%s\nwant %d with %s", line, got, out, errs, code, want)
		}
	}
	run("page sync DIR", 2, "--to: write a prefix")
	run("page sync DIR/none --to help/", 1, "no such")
	run("page sync DIR --to help/ --dry-run", 0, "dry run, nothing was changed: 114 created")
	run("page sync DIR --to /help", 0, "created +help/payment.html(?s:.*)114 created")
	run("page sync DIR --to help/", 0, "^0 created, 0 updated, 0 deleted, 114 unchanged")
	run(`send support --id m --data {"text":"PayPal?"} --wait`, 0, "done")
	run("turn show support m", 0, "documents.*\n +page +│ help/payment.html, version 1\n +text +│ # Payment")

	misspelt := fileOf(t, "draft.yaml", "company: {name: Acme}\nestate: {}\nroles: [{handle: support, documents: [hel, help], runner: {exec: [sh]}}]")
	run("company apply --dry-run "+misspelt, 0, `documents: hel has no pages.*\n$`)

	run("page put help/returns.md --version 1 --file DIR/a0.md", 0, "2, by")
	writeFile(t, filepath.Join(dir, "shipping.md"), "By pigeon.")
	writeFile(t, filepath.Join(dir, "papier.txt"), "\x00\x01")
	os.Remove(filepath.Join(dir, "payment.html"))
	run("page sync DIR --to help/", 1, "failed +- +papier.txt.*\nskipped +help/returns.md.*edited.*\nupdated +help/shipping.md.*\nskipped +help/payment.html.*--delete(?s:.*)1 document could not be read")
	os.Remove(filepath.Join(dir, "papier.txt"))
	run("page sync DIR --to help/ --force --delete -o json", 0, `"deleted": 2,(?s:.*)"updated": 1`)
	run("page get help/returns.md", 0, "^# Returns")
	run("page get help/payment.html", 1, "UNKNOWN_RECORD")
}

func importOpenAPI(t *testing.T, args ...string) (stdout, stderr string, code int) {
	var out, errs bytes.Buffer
	code = run(t.Context(), append([]string{"company", "import-openapi"}, args...), strings.NewReader(""), &out, &errs)
	return out.String(), errs.String(), code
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
		{"--server s", 0, `url: "https://s.example/v1"\n.*\n +operations:\n +getA:\n +method: GET\n +path: /a\n +twice:`, "upload cannot be a tool: its body is image/png(?s:.*)another has the name getA(?s:.*)give --url"},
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
