package node_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
)

// A seat is told of the first hundred others, and how many more there are.
func TestColleagues(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		roles, named, others int
		seat                 string
	}{
		{roles: 1, seat: "s000"},
		{roles: 101, seat: "s100", named: 100},
		{roles: 102, seat: "s000", named: 100, others: 1},
		{roles: 150, seat: "s149", named: 100, others: 49},
	} {
		doc := strings.Builder{}
		doc.WriteString("company: {name: Acme}\nroles:\n")
		for i := range test.roles {
			fmt.Fprintf(&doc, "  - {handle: s%03d, runner: {echo: {}}}\n", i)
		}
		c, err := company.Parse("company.yaml", []byte(doc.String()))
		if err != nil {
			t.Fatal(err)
		}
		job, known := node.PlaceIn(c, test.seat)
		if !known || len(job.Colleagues) != test.named || job.Others != test.others {
			t.Errorf("%s of %d: told of %d and %d others", test.seat, test.roles, len(job.Colleagues), job.Others)
		}
		for _, other := range job.Colleagues {
			if other.Handle == test.seat {
				t.Errorf("%s is told of itself", test.seat)
			}
		}
	}
}
