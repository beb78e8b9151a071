package roster

import (
	"errors"
	"fmt"
	"os"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/display"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// Document is a company document that a start brings along.
type Document struct {
	Name string // where it was read, for messages
	Text []byte
	// First: apply it only if the fleet has no company yet.
	First bool
}

// ReadDocument reads a company file for a start. A file that cannot be read is bad
// configuration.
func ReadDocument(path string) (*Document, error) {
	raw, err := os.ReadFile(path)
	if err != nil {
		return nil, &exitcode.Error{Code: exitcode.BadConfig, Err: fmt.Errorf("company file %s cannot be read: %w", path, display.PathError(err))}
	}
	return &Document{Name: path, Text: raw}, nil
}

// maxFileNamed bounds a file's name in a revision's reason.
const maxFileNamed = 400

// reason is why the document was applied, for the log.
func (d *Document) reason() string {
	name := display.Text(d.Name)
	if len(name) > maxFileNamed {
		name = "..." + shorten.LastBytes(name, maxFileNamed)
	}
	return "the node was started with " + name
}

// companyRoom is how much of the broker's payload limit a packed document may
// take: base64 and the roster need the rest.
const companyRoom = 512 << 10

// Pack checks a document and makes it the event of a revision. Validation, dry runs and applies
// all use it, so that they agree. Errors:
// company.Problems, *company.TooLargeError and *commands.RevisionTooLargeError.
func Pack(name string, doc []byte) (company.Company, events.CompanyApplied, error) {
	c, err := company.Parse(name, doc)
	if err != nil {
		return c, events.CompanyApplied{}, err
	}
	packed, digest, err := company.Pack(doc, companyRoom)
	if err != nil {
		return c, events.CompanyApplied{}, err
	}
	next := events.CompanyApplied{Name: c.Name, Digest: digest, Document: packed, Seats: c.Roster()}
	return c, next, commands.Fits(next)
}

// ProblemsOf returns the faults of the document itself; nil when err has another cause.
func ProblemsOf(err error) company.Problems {
	var problems company.Problems
	if errors.As(err, &problems) {
		return problems
	}
	if errors.As(err, new(*company.TooLargeError)) || errors.As(err, new(*commands.RevisionTooLargeError)) {
		return company.Problems{{Message: err.Error()}}
	}
	return nil
}

// Read reads the document of a revision.
func Read(e events.CompanyApplied) (company.Company, error) {
	doc, err := company.Unpack(e.Document)
	if err != nil {
		return company.Company{}, fmt.Errorf("company revision %d: %w", e.Revision, err)
	}
	c, err := company.ParseApplied(fmt.Sprintf("revision %d", e.Revision), doc)
	if err != nil {
		return company.Company{}, fmt.Errorf("company revision %d: %w", e.Revision, err)
	}
	return c, nil
}
