package company

import (
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// readSetup reads sandbox.setup. The sandbox's provider must have been read.
func readSetup(fields strictyaml.Map, s *events.SandboxSpec) []string {
	n, has := fields.Get("setup")
	if !has {
		return nil
	}
	if !s.Local() {
		n.Refuse("is only for local sandboxes", "remove setup, and let the provider or the command prepare the sandbox")
		return nil
	}

	if n.IsText() {
		line, _ := n.Scalar()
		if fix := asProgram(line); fix != "" {
			n.Refuse("is a command line, and must be a list of a program and its arguments", fix)
			return nil
		}
	}

	setup := readSandboxProgram(n, "sandbox.env")
	if len(setup) == 0 {
		return nil
	}

	if asProgram(setup[0]) != "" && !strings.HasPrefix(setup[0], "/") { // a folder of the node may have a space in its name
		n.Refuse("names the program "+strictyaml.Quote(setup[0])+", which looks like a command line", asProgram(strings.Join(setup, "\n")))
	}

	return setup
}

// asProgram says how to write a command line as a list. It returns "" for a single word.
func asProgram(line string) string {
	words := strings.Fields(line)
	switch {
	case len(words) < 2:
		return ""
	case strings.ContainsAny(line, "&|;<>$*?~=#,:'\"`\\()[]{}\n"):
		return `write [sh, -c, "the command line"]`
	}

	return "write [" + strings.Join(words, ", ") + "]"
}
