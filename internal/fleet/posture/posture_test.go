package posture_test

import (
	"testing"

	"github.com/seat-tenure/tenure/internal/fleet/posture"
)

func TestNext(t *testing.T) {
	type r = posture.Revisions
	for _, c := range []struct {
		prev  posture.State
		r     r
		tries int
		want  posture.State
	}{
		{posture.Current, r{}, 0, posture.Current},
		{posture.Current, r{Applied: 1, Peer: 2}, 0, posture.Behind},
		{posture.Behind, r{Applied: 1, Newest: 9}, 99, posture.Behind},
		{posture.Current, r{Applied: 1, Failed: 3, Peer: 2}, 99, posture.Isolated},
		{posture.Isolated, r{Applied: 1, Failed: 2, Peer: 2}, 99, posture.Shed},
		{posture.Shed, r{Applied: 1, Failed: 2}, 2, posture.Shed},
		{posture.Shed, r{Applied: 1, Failed: 2, Peer: 2}, 3, posture.Stuck},
		{posture.Stuck, r{Applied: 3, Failed: 2, Peer: 2}, 9, posture.Current},
	} {
		if got := posture.Next(c.prev, c.r, c.tries); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
