package graph

import (
	"net/http"

	"github.com/seat-tenure/tenure/internal/config/companyschema"
)

// companySchema serves the JSON Schema of the company file. Editors send no token, and it says nothing of this fleet.
func (a *api) companySchema(w http.ResponseWriter, _ *http.Request) {
	a.send(w, http.StatusOK, "application/schema+json", []byte(companyschema.JSON()))
}
