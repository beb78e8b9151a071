package console_test

import (
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/node/console"
)

func get(path string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	console.Handler().ServeHTTP(w, httptest.NewRequest(http.MethodGet, path, http.NoBody))
	return w
}

// TestHandler proves that the page comes with everything that it names, and may load nothing
// else.
func TestHandler(t *testing.T) {
	page := get("/")
	if page.Code != http.StatusOK || !strings.HasPrefix(page.Header().Get("Content-Security-Policy"), "default-src 'self'") {
		t.Fatalf("got %d %v", page.Code, page.Header())
	}
	named := regexp.MustCompile(`(?:src|href)="([^"]*)"`).FindAllStringSubmatch(page.Body.String(), -1)
	if len(named) < 3 {
		t.Errorf("the page names %v; want a script, a style and an icon", named)
	}
	for _, file := range named {
		path, relative := strings.CutPrefix(file[1], "./") // so that it works under a prefix
		if got := get("/" + path); !relative || got.Code != http.StatusOK || got.Body.Len() == 0 {
			t.Errorf("%s: got %d", file[1], got.Code)
		}
	}
	if got := get("/assets/none.js"); got.Code != http.StatusNotFound {
		t.Errorf("a file that is not there: got %d", got.Code)
	}
}
