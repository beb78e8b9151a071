package console_test

import (
	"fmt"
	"net/http/httptest"

	"github.com/seat-tenure/tenure/internal/node/console"
)

// The pages need nothing but a path under which they are served.
func Example() {
	page := httptest.NewRecorder()
	console.Handler().ServeHTTP(page, httptest.NewRequest("GET", "/", nil))
	fmt.Println(page.Code, page.Header().Get("Content-Type"))
	// Output: 200 text/html; charset=utf-8
}
