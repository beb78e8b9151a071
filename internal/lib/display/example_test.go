package display_test

import (
	"encoding/json"
	"os"

	"github.com/seat-tenure/tenure/internal/lib/display"
)

func ExampleJSONWriter() {
	json.NewEncoder(display.JSONWriter(os.Stdout)).Encode("café\u202e")
	// Output: "café\u202e"
}
