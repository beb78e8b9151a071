package reload_test

import (
	"fmt"
	"os"

	"github.com/seat-tenure/tenure/internal/lib/reload"
)

// The value follows its file, and stays as it was while the file cannot be read.
func Example() {
	file, err := os.CreateTemp("", "greeting")
	if err != nil {
		fmt.Println(err)
		return
	}
	defer os.Remove(file.Name())
	read := func() (string, error) {
		text, err := os.ReadFile(file.Name())
		return string(text), err
	}
	write := func(text string) { _ = os.WriteFile(file.Name(), []byte(text), 0o600) }

	write("hello")
	greeting, err := reload.New(read, func(error) {}, file.Name())
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(greeting.Get())
	write("good evening")
	fmt.Println(greeting.Get())
	// Output:
	// hello
	// good evening
}
