package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/openapi"
	"github.com/seat-tenure/tenure/internal/config/rest"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// importing is one run of company import-openapi.
type importing struct {
	server, url       string
	wanted            []string
	list, followFiles bool
	toolKiB           int

	stderr  io.Writer
	doc     *openapi.Document
	entries []openapi.Entry
}

func (c *cli) companyImportCommand() *cobra.Command {
	var im importing
	cmd := &cobra.Command{
		Use:   "import-openapi FILE",
		Short: "write a REST server from an OpenAPI document",
		Long: `Reads an OpenAPI 3 or Swagger 2.0 document, in JSON or YAML, and prints a "servers:" block for the
company file. Each operation becomes a tool. If an operation that you have chosen cannot
become a tool, the command says why and prints nothing. Without --operations, it takes every
operation that can. No node is asked, and nothing is fetched.`,
		Example: "  tenure company import-openapi openapi.json --list\n" +
			"  tenure company import-openapi openapi.json --server shop --operations get_order,refund",
		Args: argCount(1, 1, "one OpenAPI document"),
	}
	flags := cmd.Flags()
	flags.StringVar(&im.server, "server", "", "the server's name, with which the names of its tools begin")
	flags.StringSliceVar(&im.wanted, "operations", nil, "the operations, each by its operationId or as 'GET /orders/{id}'; add =NAME to name its tool")
	flags.StringVar(&im.url, "url", "", "the API's address, instead of the first in the document")
	flags.BoolVar(&im.list, "list", false, "list the document's operations instead")
	flags.BoolVar(&im.followFiles, "follow-files", false, "follow references to other files in the document's folder")
	flags.IntVar(&im.toolKiB, "tool-kib", openapi.DefaultToolSize>>10, "the size in KiB above which the schema of a tool is shortened")

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		im.stderr = cmd.ErrOrStderr()
		if !im.list && !company.ValidServer(im.server) {
			return exitcode.Usagef("--server: write a name such as shop, in 1 to 24 of a-z, 0-9, '_' and '-'")
		}
		if im.toolKiB < 1 || im.toolKiB > rest.MaxSchema>>10 {
			return exitcode.Usagef("--tool-kib: write a number from 1 to %d", rest.MaxSchema>>10)
		}

		// By default, the collector lets the heap grow to twice what a large document needs.
		before := debug.SetMemoryLimit(min(debug.SetMemoryLimit(-1), openapi.MaxMemory))
		defer debug.SetMemoryLimit(before)

		if err := im.read(cmd, args[0]); err != nil {
			return err
		}
		if im.list {
			return listing[openapi.Entry]{
				whole: map[string]any{"operations": im.entries}, items: im.entries, header: []string{"OPERATION", "METHOD", "PATH", "SUMMARY"},
				row: func(e openapi.Entry) []string {
					return []string{display.Text(e.ID), e.Method, display.Text(e.Path), display.Line(e.Summary)}
				},
			}.write(c.output(cmd))
		}
		block, err := im.block()
		if err == nil {
			_, err = cmd.OutOrStdout().Write(block)
		}
		return err
	}
	return cmd
}

func (im *importing) say(format string, args ...any) {
	fmt.Fprintln(im.stderr, "tenure:", display.Line(fmt.Sprintf(format, args...)))
}

func (im *importing) read(cmd *cobra.Command, path string) error {
	if strings.Contains(path, "://") {
		return exitcode.Usagef("nothing is fetched: save the document, or pipe it in, as in curl URL | tenure company import-openapi -")
	}
	name, data, err := readWhole(cmd, "OpenAPI document", path, openapi.MaxDocument)
	if err != nil {
		return err
	}
	im.doc, err = openapi.Parse(data)
	if err != nil {
		return fmt.Errorf("%s: %s", name, display.Line(err.Error()))
	}

	im.doc.ToolSize = im.toolKiB << 10
	if im.followFiles {
		im.doc.ReadFile = func(other string) ([]byte, error) { return readBeside(path, other) }
	}
	var unseen []error
	im.entries, unseen = im.doc.Entries()
	for _, err := range unseen {
		im.say("left out the path %v", err)
	}
	if len(im.entries) == 0 {
		return fmt.Errorf("%s has no operations", name)
	}
	return nil
}

// readBeside reads a file in the folder of a document, or below it. What it has ends up in the company's event log.
func readBeside(document, name string) ([]byte, error) {
	f, err := os.OpenInRoot(filepath.Dir(document), name)
	if err != nil {
		return nil, fmt.Errorf("it refers to %s, which cannot be read within the document's folder: %w", name, display.PathError(err))
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, openapi.MaxDocument+1))
}

// named returns the operations that go by a name.
func (im *importing) named(name string) []openapi.Entry {
	name = strings.Join(strings.Fields(name), " ")
	method, path, _ := strings.Cut(name, " ")
	return slices.DeleteFunc(slices.Clone(im.entries), func(e openapi.Entry) bool {
		return name != e.String() && name != e.Name(im.server) && (strings.ToUpper(method) != e.Method || path != e.Path)
	})
}

// find returns the operation that an entry of --operations names.
func (im *importing) find(name string) (openapi.Entry, error) {
	found, renamed := im.named(name), ""
	if at := strings.LastIndex(name, "="); len(found) == 0 && at >= 0 { // a path can have = too
		name, renamed = name[:at], strings.TrimSpace(name[at+1:])
		found = im.named(name)
	}
	switch {
	case len(found) == 0:
		return openapi.Entry{}, im.unknown(name)
	case len(found) > 1:
		return openapi.Entry{}, fmt.Errorf("%q names %d operations; choose one as in '%s %s'", name, len(found), found[0].Method, display.Text(found[0].Path))
	case renamed != "" && !rest.ValidName(im.server, renamed):
		return openapi.Entry{}, fmt.Errorf("%q cannot name a tool; write 1 to %d letters, digits, '_' and '-'", renamed, rest.MaxName(im.server))
	}
	found[0].ID = cmp.Or(renamed, found[0].ID)
	return found[0], nil
}

func (im *importing) unknown(name string) error {
	var known []string
	for _, e := range im.entries {
		known = append(known, e.String())
	}
	if near := strictyaml.Nearest(name, known, 1); len(near) == 1 {
		return fmt.Errorf("the document has no operation %q; did you mean %s? --list shows all", name, display.Text(near[0]))
	}
	return fmt.Errorf("the document has no operation %q; --list shows all", name)
}

// chosen returns the operations that --operations names, or all.
func (im *importing) chosen() (chosen []openapi.Entry, _ error) {
	for _, wanted := range im.wanted {
		if strings.TrimSpace(wanted) == "" { // after a last comma
			continue
		}
		e, err := im.find(wanted)
		if err != nil {
			return nil, err
		}
		if !slices.Contains(chosen, e) {
			chosen = append(chosen, e)
		}
	}
	if im.wanted == nil {
		chosen = im.entries
	}
	if len(chosen) == 0 || len(chosen) > rest.MaxOperations {
		return nil, fmt.Errorf("that is %d operations, and a server has 1 to %d; choose some with --operations, from those that --list shows", len(chosen), rest.MaxOperations)
	}
	return chosen, nil
}

// block returns the server as the company file has it.
func (im *importing) block() ([]byte, error) {
	chosen, err := im.chosen()
	if err != nil {
		return nil, err
	}
	imports, address := im.importAll(chosen)
	imports = slices.DeleteFunc(imports, func(one openapi.Import) bool {
		if one.URL != address {
			im.say("%s cannot be a tool: it is at %s, and the others are at %s; import it as a server of its own", one.Name, one.URL, address)
		}
		return one.URL != address
	})
	if len(imports) == 0 || im.wanted != nil && len(imports) < len(chosen) {
		return nil, errors.New("nothing was written; choose other operations with --operations, or describe these by hand")
	}

	imports = im.withOwnNames(imports)
	im.sayWarnings(imports)

	var all []rest.Operation
	for _, one := range imports {
		all = append(all, one.Operation)
	}

	login := im.login(imports)
	address = im.address(address, imports[0].OtherURLs)
	im.warnOfDoubledPrefix(address, all)
	im.sayWorthKnowing(imports)

	block, err := openapi.Block(im.server, address, login, all)
	if len(block) > company.MaxDocument {
		return nil, fmt.Errorf("the block has %d KiB, and a company file at most %d; choose fewer with --operations, or lower --tool-kib", len(block)>>10, company.MaxDocument>>10)
	}
	if err == nil { // what is printed can be applied
		_, err = company.Parse("the block", append(slices.Clip(block), "company: {name: Import}\nroles: []\n"...))
	}
	return block, err
}

// withOwnNames names an operation by its method and path if an earlier one has its name. It puts those last, so that they take
// no name from another.
func (im *importing) withOwnNames(imports []openapi.Import) (named []openapi.Import) {
	taken := map[string]bool{}
	var repeated []openapi.Import
	for _, one := range imports {
		if taken[one.Name] {
			repeated = append(repeated, one)
		} else {
			named = append(named, one)
		}
		taken[one.Name] = true
	}

	for _, one := range repeated {
		base := openapi.Entry{Method: one.Method, Path: one.Path}.Name(im.server)
		name := base
		for i := 2; taken[name]; i++ {
			name = openapi.Entry{ID: fmt.Sprint(base, "_", i)}.Name(im.server)
		}
		one.Note(openapi.NamedByPath, "is named by its method and path, because another has the name %s; or name it as in --operations '%s %s=NAME'", one.Name, one.Method, one.Path)

		taken[name] = true
		one.Name = name
		named = append(named, one)
	}

	return named
}

// login chooses the block's credentials, and says what else the operations need.
func (im *importing) login(imports []openapi.Import) openapi.Login {
	login, others := openapi.ChooseLogin(imports)
	if len(login.Credentials) > 0 {
		im.say("the API wants credentials: uncomment headers or oauth in the block, and add each secret to the role's secrets")
	}
	if login.Expires {
		im.say("the API takes an OAuth token, which may expire; a node renews one only with client credentials, in the server's oauth")
	}
	if more := login.Alternatives(imports); len(more) > 0 { // documents often list as alternatives what is needed together
		im.say("the document also offers to sign in with %.400s; if the API needs that too, add it to the server", strings.Join(more, ", or "))
	}
	for _, one := range others {
		im.say("%s signs in differently, with %s; add that to the server, or import it as a server of its own", one.Name, one.Logins[0])
	}

	return login
}

// warnOfDoubledPrefix names the first operation whose path begins with what the server's url ends in.
func (im *importing) warnOfDoubledPrefix(address string, operations []rest.Operation) {
	u, err := url.Parse(address)
	if err != nil {
		return // the block is refused later
	}

	base := strings.TrimRight(u.Path, "/")
	for _, o := range operations {
		for i, char := range base {
			if char == '/' && strings.HasPrefix(o.Path+"/", base[i:]+"/") {
				im.say("%s would call %s, which has %s twice; unless the API expects that, give --url without it", o.Name, base+o.Path, base[i:])
				return
			}
		}
	}
}

// importAll returns the operations that can be tools, and the address at which most of them are.
func (im *importing) importAll(chosen []openapi.Entry) (all []openapi.Import, address string) {
	counts := map[string]int{}
	for _, e := range chosen {
		one, err := im.doc.Import(im.server, e, im.entries)
		if err != nil {
			im.say("%s cannot be a tool: %v", e, err)
			continue
		}
		all = append(all, one)
		counts[one.URL]++
		if counts[one.URL] > counts[address] {
			address = one.URL
		}
	}

	return all, address
}

// sayWarnings says each warning once, with its tools. A header that hundreds of them need would otherwise bury the rest.
func (im *importing) sayWarnings(imports []openapi.Import) {
	tools := map[string][]string{}
	for _, one := range imports {
		for _, note := range one.Notes {
			if note.Kind == openapi.Warning {
				tools[note.Text] = append(tools[note.Text], one.Name)
			}
		}
	}

	for _, warning := range slices.Sorted(maps.Keys(tools)) {
		if names := slices.Compact(tools[warning]); len(names) == 1 {
			im.say("%s %s", names[0], warning)
		} else {
			im.say("each of %d operations %s. They are %s", len(names), warning, strings.Join(names, ", "))
		}
	}
}

// sayWorthKnowing gathers the notes that are no warnings into one line for each kind. A line about a single tool has room for
// the notes themselves, so a person can get the details by importing that operation alone.
func (im *importing) sayWorthKnowing(imports []openapi.Import) {
	const (
		mostNamed       = 50
		mostDetailBytes = 600
	)

	tools := map[openapi.Kind][]string{}
	details := map[openapi.Kind][]string{}
	for _, one := range imports {
		for _, note := range one.Notes {
			if note.Kind != openapi.Warning {
				tools[note.Kind] = append(tools[note.Kind], one.Name)
				details[note.Kind] = append(details[note.Kind], note.Text)
			}
		}
	}

	for _, kind := range slices.Sorted(maps.Keys(tools)) {
		if names := slices.Compact(tools[kind]); len(names) == 1 {
			im.say("worth knowing: %s %s", names[0], shorten.FitBytes(strings.Join(details[kind], ". It "), mostDetailBytes))
		} else {
			im.say("worth knowing: %d tools %s: %s", len(names), kind, openapi.ListFirst(mostNamed, names))
		}
	}
}

// address returns the server's url. A document that is served by its API often has none, or only a path.
func (im *importing) address(inDocument string, others []string) string {
	if im.url != "" {
		return im.url
	}
	if len(others) > 0 {
		im.say("the block has the address %s, and the document also has %.400s; choose with --url", inDocument, strings.Join(others, ", "))
	}
	if strings.Contains(inDocument, "{") {
		im.say("the address %s has a variable without a value; give --url", inDocument)
	}

	if u, err := url.Parse(inDocument); err == nil && u.Scheme != "" && u.Host != "" {
		return inDocument
	}
	example := "https://" + im.server + ".example"
	if strings.HasPrefix(inDocument, "/") {
		example += inDocument
	}
	im.say("the document does not say where the API is: replace %s, or give --url", example)
	return example
}
