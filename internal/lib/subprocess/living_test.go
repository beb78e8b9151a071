package subprocess_test

import (
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// A process is known by its id and its start, a session by that of its first process:
// ids are given out again (H7).
func TestLivingOfARun(t *testing.T) {
	program, keeper := subprocess.Row{PID: 20, Start: 200}, subprocess.Row{PID: 10, Start: 100}
	for name, c := range map[string]struct {
		table  []subprocess.Row
		hidden int
		want   []int
	}{
		"all gone":                  {nil, 0, nil},
		"strangers":                 {[]subprocess.Row{{PID: 30, Parent: 1, Session: 30, Start: 300}}, 0, nil},
		"the program":               {[]subprocess.Row{{PID: 20, Parent: 1, Session: 20, Start: 200}}, 0, []int{20}},
		"a zombie":                  {[]subprocess.Row{{PID: 20, Parent: 10, Session: 20, Start: 200, Zombie: true}}, 0, nil},
		"its id given out again":    {[]subprocess.Row{{PID: 20, Parent: 1, Session: 20, Start: 900}, {PID: 21, Parent: 20, Session: 20, Start: 901}}, 0, nil},
		"the keeper's given again":  {[]subprocess.Row{{PID: 10, Parent: 1, Session: 10, Start: 900}, {PID: 11, Parent: 10, Session: 10, Start: 901}}, 0, nil},
		"an orphan in its session":  {[]subprocess.Row{{PID: 30, Parent: 1, Session: 20, Start: 300}}, 0, []int{30}},
		"an orphan's own session":   {[]subprocess.Row{{PID: 30, Parent: 1, Session: 20, Start: 300}, {PID: 31, Parent: 30, Session: 31, Start: 301}}, 0, []int{30, 31}},
		"below the keeper":          {[]subprocess.Row{{PID: 10, Parent: 1, Session: 10, Start: 100}, {PID: 40, Parent: 10, Session: 40, Start: 400}}, 0, []int{10, 40}},
		"below an ended program":    {[]subprocess.Row{{PID: 20, Parent: 10, Session: 20, Start: 200, Zombie: true}, {PID: 21, Parent: 20, Session: 20, Start: 201}}, 0, []int{21}},
		"not to be seen in /proc":   {nil, 20, []int{20}},
		"another's, not to be seen": {nil, 50, nil},
	} {
		if got := subprocess.Living(c.table, program, []subprocess.Row{keeper}, c.hidden); !slices.Equal(got, c.want) {
			t.Errorf("%s: %v is left, want %v", name, got, c.want)
		}
	}
}
