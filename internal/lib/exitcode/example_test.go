package exit_test

import (
	"errors"
	"fmt"

	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// The error that ends the program decides its exit code.
func Example() {
	fmt.Println(exit.CodeOf(nil))
	fmt.Println(exit.CodeOf(errors.New("the node did not answer")))
	fmt.Println(exit.CodeOf(exit.Usagef("expected one seat handle, got %d", 2)))
	// Output:
	// 0
	// 1
	// 2
}
