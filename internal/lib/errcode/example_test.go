package errcode_test

import (
	"fmt"

	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Programs go by the code, people read the sentence.
func Example() {
	err := fmt.Errorf("move: %w", errcode.New(errcode.UnknownNode, "no node has the id %s: see tenure node ls", "node-9"))
	if errcode.Is(err, errcode.UnknownNode) {
		fmt.Println(errcode.Of(err).Code)
	}
	fmt.Println(err)
	// Output:
	// UNKNOWN_NODE
	// move: no node has the id node-9: see tenure node ls
}
