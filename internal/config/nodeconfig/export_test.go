package nodeconfig

import "github.com/seat-tenure/tenure/internal/config/strictyaml"

// For tests that go through every value.

// Field is a row of the table of values.
type Field = field

// Fields is that table.
var Fields = everyField

// Path is the path in the node file.
func (f field) Path() string { return f.path }

// At points to the value in c.
func (f field) At(c *Config) any { return f.at(c) }

// Value is what is shown of the value in c.
func (f field) Value(c *Config) any { return f.value(c) }

// MaxFile is how much of a node file is read.
const MaxFile = maxFile

// ReadUnjudged reads an environment and flags over the defaults. Only what cannot be
// read is a problem of it.
func ReadUnjudged(env []string, flags map[string]string) (Config, Sources, strictyaml.Problems) {
	l := &loader{config: Default(), sources: Sources{}, bad: map[string]bool{}}
	l.readEnv(env)
	l.readFlags(flags)
	return l.config, l.sources, l.problems
}

// ReadNode reads a node file over nothing.
func ReadNode(root strictyaml.Place) Config {
	l := &loader{sources: Sources{}, bad: map[string]bool{}}
	l.readSection("node.yaml", root, "")
	return l.config
}
