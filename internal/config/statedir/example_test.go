package statedir_test

import (
	"fmt"
	"os"

	"github.com/seat-tenure/tenure/internal/config/statedir"
)

// A node leaves its token where the commands of the same user find it.
func Example() {
	dir, err := os.MkdirTemp("", "state")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer os.RemoveAll(dir)
	os.Setenv("XDG_STATE_HOME", dir)
	defer os.Unsetenv("XDG_STATE_HOME")

	left, err := statedir.LeaveToken("127.0.0.1:8420", "a-token")
	if err != nil {
		fmt.Println(err)
		return
	}
	token, _ := statedir.Token("127.0.0.1", "8420")
	fmt.Println(token)
	_ = left.Close() // the node stops
	token, _ = statedir.Token("127.0.0.1", "8420")
	fmt.Printf("%q\n", token)
	// Output:
	// a-token
	// ""
}
