package company

import (
	"slices"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

const maxDocuments = 16 // prefixes of a role

// documentTools come with a role's documents.
var documentTools = []string{"search", "read_page"}

// readDocuments reads the prefixes of the pages that the role's agent answers from.
func (r *Role) readDocuments(fields strictyaml.Map) {
	n, has := fields.Get("documents")
	if !has {
		return
	}
	list, ok := n.Values(maxDocuments)
	if ok && len(list) == 0 { // the seat would read the whole estate, which is the opposite of what this seems to say
		n.Refuse("names no pages", "write a prefix such as help/, or remove documents")
	}
	if !r.Runner.Traits().Tools {
		n.Refuse(r.Runner.toolless()+" reads no documents", "remove documents, or give the seat an agent")
	}
	for _, one := range list {
		text, ok := one.Text()
		if !ok {
			continue
		}
		prefix, err := records.ParsePrefix(text)
		if err != nil {
			one.Refuse(strictyaml.Quote(text)+" is not the path of a page, or of a folder of pages", "write one such as help/, as in --to of tenure page sync")
		}
		r.Documents = append(r.Documents, prefix)
	}
}

// checkDocuments refuses documents in a company that has no pages.
func (c Company) checkDocuments(roles strictyaml.Place) {
	if c.Estate != nil {
		return
	}
	for _, role := range roles.Children() {
		for key, n := range role.Children() {
			if key == "documents" {
				n.Refuse("are pages of the estate, and the company has none", "write estate: {} at the top of the document")
			}
		}
	}
}

// ReaderOf returns the handle of a role that has the path among its documents, or "". No seat may write there.
func (c Company) ReaderOf(path string) string {
	for i := range c.Roles {
		if records.Under(c.Roles[i].Documents, path) {
			return c.Roles[i].Handle
		}
	}
	return ""
}

// offersBesideDocuments is Offers for a tool of the estate and a role with documents.
func (r Role) offersBesideDocuments(tool string) bool {
	none := r.SeatTools != nil && len(r.SeatTools) == 0
	return slices.Contains(r.SeatTools, tool) || !none && slices.Contains(documentTools, tool)
}
