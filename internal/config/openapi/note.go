package openapi

import "fmt"

// A Note is what a person should know about an operation.
type Note struct {
	Kind Kind
	Text string // the end of a sentence about the operation
}

// A Kind is Warning, or else something that is only worth knowing: calls work although nobody acts on it.
// The value of such a kind is the end of a sentence about several tools.
type Kind string

// Warning is the kind of a note that says that a call may fail, go wrong or cost a lot, unless a person acts.
const Warning Kind = ""

// The kinds that are only worth knowing.
const (
	NamedByPath  Kind = "are named by their method and path, because other tools have their names"
	newNames     Kind = "have new names for some arguments, which rules and bind must use"
	unchecked    Kind = "have values that they do not fully describe or check"
	mayOmitBody  Kind = "require the fields of their body only if a call sends one"
	narrowerBody Kind = "send only the named fields of a body that can also have other fields or forms"
	withoutFiles Kind = "are imported without their optional files or cookies"
	trimmedPath  Kind = "have a path without the document's query or part after #"
)

// warn adds a Warning.
func (i *Import) warn(format string, args ...any) { i.Note(Warning, format, args...) }

// Note adds a note.
func (i *Import) Note(kind Kind, format string, args ...any) {
	i.Notes = append(i.Notes, Note{Kind: kind, Text: fmt.Sprintf(format, args...)})
}
