package webchat

import (
	"cmp"
	"io"
	"net/http"
	"strconv"

	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/config/texts"
)

// A refusal has a fixed text for the visitor or else a message, and may have a cause for the node log.
type refusal struct {
	status  int
	text    texts.Key
	message string
	cause   error
	retry   bool // the same request may succeed in a moment
}

func refuse(status int, text texts.Key) *refusal { return &refusal{status: status, text: text} }

// misused refuses a mistake of whoever wrote the page or the client. That is not a customer, so it is in English.
func misused(status int, message string) *refusal { return &refusal{status: status, message: message} }

func unavailable(cause error) *refusal {
	return &refusal{status: http.StatusServiceUnavailable, text: texts.Unavailable, cause: cause, retry: true}
}

func unknownVisitor(cause error) *refusal {
	return &refusal{status: http.StatusUnauthorized, text: texts.SignIn, cause: cause}
}

func (f *refusal) in(words texts.Set) string { return cmp.Or(f.message, words.Get(f.text)) }

func (f *refusal) reason() string {
	if f.cause == nil {
		return f.in(texts.Set{})
	}
	return f.cause.Error()
}

// write answers in the form of the API's errors.
func (f *refusal) write(r *request) {
	w := r.w
	code, known := map[int]string{
		http.StatusUnauthorized: "UNAUTHENTICATED", http.StatusForbidden: "FORBIDDEN", http.StatusNotFound: "NOT_FOUND",
		http.StatusTooManyRequests: "REFUSED", http.StatusServiceUnavailable: "UNAVAILABLE",
	}[f.status]
	if !known {
		code = "BAD_REQUEST"
	}
	if f.retry {
		w.Header().Set("Retry-After", "2")
		w.Header().Set("Access-Control-Expose-Headers", "Retry-After")
	}
	if r.ContentLength > maxBody {
		// Browsers read only once they have written all, and would see a reset in place of the message.
		control := http.NewResponseController(w)
		_ = control.EnableFullDuplex()
		w.Header().Set("Connection", "close")
		defer io.CopyN(io.Discard, r.Body, maxUpload)
		defer control.Flush()
	}
	type object = map[string]any
	writeJSON(w, f.status, object{"errors": []object{{"message": f.in(r.words), "extensions": object{"code": code}}}})
}

func (r *request) respond(status int, value any) *refusal {
	r.status = status
	writeJSON(r.w, status, value)
	return nil
}

func writeJSON(w http.ResponseWriter, status int, value any) {
	body := append(hook.Marshal(value), '\n')
	w.Header().Set("Content-Type", "application/json; charset=utf-8")
	w.Header().Set("Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	_, _ = w.Write(body) // an error means that the visitor has left
}
