package secret_test

import (
	"io/fs"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/secret"
)

func TestPrivate(t *testing.T) {
	for _, tt := range []struct {
		name                    string
		mode                    fs.FileMode
		ownedByRoot, nodeIsRoot bool
		want                    bool
	}{
		{"the node's own", 0o600, false, false, true},
		{"root's own", 0o400, true, true, true},
		{"Kubernetes with fsGroup and defaultMode 0400", 0o440, true, false, true},
		{"root lets a group read", 0o640, true, false, true},
		{"Kubernetes by default", 0o644, true, false, false},
		{"root lets a group write", 0o660, true, false, false},
		{"a user lets a group read", 0o640, false, false, false},
		{"a group reads what a root node needs", 0o640, true, true, false},
	} {
		if got := secret.PrivateMode(tt.mode, tt.ownedByRoot, tt.nodeIsRoot); got != tt.want {
			t.Errorf("%s (%v): got %v, want %v", tt.name, tt.mode, got, tt.want)
		}
	}
}
