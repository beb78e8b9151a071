package nodeconfig

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// sourceKind says which of the four places a value came from.
type sourceKind int

const (
	fromDefault sourceKind = iota
	fromFile
	fromEnv
	fromFlag
)

// Source is where an effective value came from.
type Source struct {
	kind         sourceKind
	name         string // the file, the variable or the flag; for a default the file that left it out
	line, column int    // in the file
}

func (s Source) String() string {
	switch s.kind {
	case fromFile:
		return fmt.Sprintf("%s:%d:%d", s.name, s.line, s.column)
	case fromEnv:
		return "environment " + s.name
	case fromFlag:
		return "flag " + s.name
	case fromDefault:
	}
	return "default"
}

// Sources is the source of every value, by path.
type Sources map[string]Source

// Given is how many values were given; the others are default.
func (s Sources) Given() int {
	given := 0
	for _, from := range s {
		if from.kind != fromDefault {
			given++
		}
	}
	return given
}

// loader reads the sources in turn, each over the last.
type loader struct {
	config   Config
	sources  Sources
	bad      map[string]bool // paths whose value could not be read
	problems strictyaml.Problems
}

func (l *loader) refuse(p strictyaml.Problem) {
	l.problems = append(l.problems, p)
	l.bad[p.Path] = true
}

func (l *loader) readFile(path string) {
	doc, err := readLimited(path)
	if err != nil {
		message := err.Error()
		if pathErr := new(fs.PathError); errors.As(err, &pathErr) {
			message = "cannot be read: " + pathErr.Err.Error()
		}
		l.refuse(strictyaml.Problem{Source: path, Message: message, Fix: "name the node file, or none for the defaults"})
		return
	}
	if len(doc) <= maxFile && onlyComments.Match(doc) {
		return
	}
	root, report, ok := strictyaml.Parse(path, doc, maxFile)
	if ok {
		l.readSection(path, root, "")
	}
	l.problems = append(l.problems, report.Problems()...)
}

// onlyComments matches a file whose every line is commented out. One with
// nothing in it stays an error: it may have been truncated.
var onlyComments = lazy.Regexp(`^\x{feff}?(---\s)?(\s*#[^\r\n]*)+\s*$`)

// readLimited reads one byte more than is allowed, so that Parse sees that a
// file is too long without it being held whole.
func readLimited(path string) ([]byte, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	doc, err := io.ReadAll(io.LimitReader(f, maxFile+1))
	return doc, errors.Join(err, f.Close())
}

// readSection reads the fields whose paths begin with prefix, level by level.
func (l *loader) readSection(file string, n strictyaml.Place, prefix string) {
	leaves := map[string]field{}
	var keys []string
	for _, f := range everyField {
		rest, ok := strings.CutPrefix(f.path, prefix)
		if !ok {
			continue
		}
		key, _, nested := strings.Cut(rest, ".")
		if !nested {
			leaves[key] = f
		}
		if !slices.Contains(keys, key) {
			keys = append(keys, key)
		}
	}
	fields, _ := n.Fields(keys...)
	for _, key := range keys {
		value, ok := fields.Get(key)
		if !ok {
			continue
		}
		f, leaf := leaves[key]
		if !leaf {
			l.readSection(file, value, prefix+key+".")
			continue
		}
		if !setFromNode(f.at(&l.config), value) {
			l.bad[f.path] = true
			continue
		}
		l.sources[f.path] = Source{kind: fromFile, name: file, line: value.Line(), column: value.Column()}
	}
}

// readEnv reads TENURE_ variables. One with "__" can only be meant for a value
// here, so an unknown one is refused. Others may be somebody else's (TENURE_ADDR,
// or what an orchestrator makes of a service called tenure): of those, only a
// slip in a known name is refused.
func (l *loader) readEnv(env []string) {
	byName := map[string]field{}
	bare := map[string]string{}
	for _, f := range everyField {
		name := EnvName(f.path)
		byName[name] = f
		bare[strings.ReplaceAll(name, "_", "")] = name
	}
	for _, pair := range slices.Sorted(slices.Values(env)) {
		name, text, _ := strings.Cut(pair, "=")
		if !strings.HasPrefix(name, "TENURE_") {
			continue
		}
		if f, ok := byName[name]; ok {
			l.set(f, Source{kind: fromEnv, name: name}, name, text)
			continue
		}
		meant := bare[strings.ToUpper(strings.ReplaceAll(name, "_", ""))]
		switch {
		case meant != "":
			l.refuse(strictyaml.Problem{Source: name, Message: "sets nothing", Fix: "write " + meant + ", with two underscores between levels"})
		case strings.Contains(name, "__"):
			fix := "unset it"
			if near := strictyaml.Nearest(name, slices.Collect(maps.Keys(byName)), 1); len(near) == 1 {
				fix = "write " + near[0] + ", or unset it"
			}
			l.refuse(strictyaml.Problem{Source: name, Message: "sets nothing", Fix: fix})
		}
	}
}

func (l *loader) readFlags(flags map[string]string) {
	byName := map[string]field{}
	for _, f := range everyField {
		byName[FlagName(f.path)] = f
	}
	for _, name := range slices.Sorted(maps.Keys(flags)) {
		f, ok := byName[name]
		if !ok {
			l.refuse(strictyaml.Problem{Source: "--" + name, Message: "sets nothing in the node file", Fix: "remove it"})
			continue
		}
		l.set(f, Source{kind: fromFlag, name: "--" + name}, "--"+name, flags[name])
	}
}

// overrideSecretsDir lets a secrets.command from a flag or a variable replace the file's secrets.dir, which `tenure init`
// may have written.
func (l *loader) overrideSecretsDir() {
	dir, command := l.sources["secrets.dir"], l.sources["secrets.command"]
	if dir.kind == fromFile && command.kind > fromFile && len(l.config.Secrets.Command) > 0 {
		l.config.Secrets.Dir = ""
		l.sources["secrets.dir"] = command
	}
}

func (l *loader) set(f field, from Source, name, text string) {
	l.sources[f.path] = from
	if message, fix := setFromText(f.at(&l.config), text); message != "" {
		l.refuse(strictyaml.Problem{Source: name, Path: f.path, Message: message, Fix: fix})
		return
	}
	delete(l.bad, f.path) // this value replaces the bad one
}
