//go:build !tenure_portable

package subprocess

import "testing"

// LimitLandlock makes this process behave as on a kernel with that version of Landlock, until the test ends.
func LimitLandlock(t *testing.T, abi int) {
	before := maxABI
	maxABI = abi
	t.Cleanup(func() { maxABI = before })
}
