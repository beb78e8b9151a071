package secret_test

import (
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/internal/config/secret"
)

// Secrets can come from a program, and are removed from all that an agent writes.
func Example() {
	vault := secret.Vault{Command: []string{"echo", "the-key-to"}}
	key, err := vault.Get(context.Background(), "shop")
	if err != nil {
		fmt.Println(err)
		return
	}
	fmt.Println(secret.Hide(key)("opened with " + key))
	// Output: opened with [secret]
}
