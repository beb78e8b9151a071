package hook

import (
	"errors"
	"net/http"
	"strings"
)

// A refusal has a status for the sender, and a reason for the node log.
type refusal struct {
	status int
	reason error
}

func unavailable(reason error) *refusal { return &refusal{http.StatusServiceUnavailable, reason} }

func wrongMethod(w http.ResponseWriter, allowed string) *refusal {
	w.Header().Set("Allow", allowed)
	return &refusal{http.StatusMethodNotAllowed, errors.New("the path takes only " + allowed)}
}

// response has the form of the API's errors.
func (r *refusal) response() any {
	code, message := "BAD_REQUEST", strings.ToLower(http.StatusText(r.status))
	switch r.status {
	case http.StatusBadRequest:
		message = r.reason.Error() // it is about the sender's own request
	case http.StatusUnauthorized:
		code = "UNAUTHENTICATED"
	case http.StatusNotFound:
		code = "NOT_FOUND"
	case http.StatusServiceUnavailable:
		code = "UNAVAILABLE"
	}
	type object = map[string]any
	return object{"errors": []object{{"message": message, "extensions": object{"code": code}}}}
}
