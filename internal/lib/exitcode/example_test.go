package exitcode_test

import (
	"errors"
	"fmt"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// The error that ends the program decides its exit code.
func Example() {
	fmt.Println(exitcode.CodeOf(nil))
	fmt.Println(exitcode.CodeOf(errors.New("the node did not answer")))
	fmt.Println(exitcode.CodeOf(exitcode.Usagef("expected one seat handle, got %d", 2)))
	// Output:
	// 0
	// 1
	// 2
}
