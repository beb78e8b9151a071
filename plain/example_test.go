package plain_test

import (
	"encoding/json"
	"os"

	"github.com/seat-tenure/tenure/plain"
)

func ExampleJSONWriter() {
	json.NewEncoder(plain.JSONWriter(os.Stdout)).Encode("café\u202e")
	// Output: "café\u202e"
}
