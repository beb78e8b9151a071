package forgetest

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"sync"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/getkin/kin-openapi/openapi3filter"
	"github.com/getkin/kin-openapi/routers"
)

const documentVariable = "GITHUB_OPENAPI"

var (
	document = sync.OnceValues(func() (*openapi3.T, error) { return openapi3.NewLoader().LoadFromFile(os.Getenv(documentVariable)) })
	// validated has the digests of answers, most of which a poller gets many times.
	validated sync.Map
)

// validate checks a request for a path of the OpenAPI document, and returns the check of its answer.
func validate(tb testing.TB, path string, r *http.Request) func(status int, h http.Header, body []byte) {
	report := func(err error) {
		if err != nil {
			tb.Errorf("%s %s does not fit GitHub's OpenAPI document: %.600s", r.Method, r.URL, err)
		}
	}

	var in *openapi3filter.RequestValidationInput
	if os.Getenv(documentVariable) != "" {
		var err error
		in, err = validateRequest(path, r)
		report(err)
	}

	return func(status int, h http.Header, body []byte) {
		if in == nil {
			return
		}
		if _, seen := validated.LoadOrStore(sha256.Sum256(fmt.Appendf(nil, "%s %d %s", path, status, body)), true); seen {
			return
		}

		// The document lists the failures that any request can meet for only some operations.
		options := &openapi3filter.Options{IncludeResponseStatus: status < http.StatusBadRequest}
		out := &openapi3filter.ResponseValidationInput{RequestValidationInput: in, Status: status, Header: h, Options: options}
		report(openapi3filter.ValidateResponse(r.Context(), out.SetBodyBytes(body)))
	}
}

func validateRequest(path string, r *http.Request) (*openapi3filter.RequestValidationInput, error) {
	doc, err := document()
	if err != nil {
		return nil, err
	}
	item := doc.Paths.Value(path)
	if item == nil || item.GetOperation(r.Method) == nil {
		return nil, fmt.Errorf("there is no such operation on %s", path)
	}

	operation := item.GetOperation(r.Method)
	for name := range r.URL.Query() {
		if operation.Parameters.GetByInAndName("query", name) == nil {
			return nil, fmt.Errorf("there is no parameter %s", name)
		}
	}

	in := &openapi3filter.RequestValidationInput{
		Request: r, PathParams: map[string]string{}, Options: &openapi3filter.Options{SkipSettingDefaults: true},
		Route: &routers.Route{Spec: doc, Path: path, PathItem: item, Method: r.Method, Operation: operation},
	}
	for _, p := range operation.Parameters {
		in.PathParams[p.Value.Name] = r.PathValue(p.Value.Name)
	}

	return in, openapi3filter.ValidateRequest(r.Context(), in)
}
