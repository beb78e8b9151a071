package company_test

import (
	"errors"
	"fmt"

	"github.com/seat-tenure/tenure/internal/config/company"
)

// A document is read whole, or refused with all that is wrong with it.
func Example() {
	c, err := company.Parse("company.yaml", []byte(`
company: {name: Acme}
roles:
  - {handle: writer, title: Writer, runner: {echo: {}}}
`))
	fmt.Println(c.Name, "has", len(c.AgentSeats()), "seat,", err)

	_, err = company.Parse("company.yaml", []byte(`
company: {name: Acme}
roles:
  - {handle: writer, titel: Writer, runner: {exec: sh run}}
`))
	var problems company.Problems
	if errors.As(err, &problems) {
		for _, p := range problems {
			fmt.Println(p)
		}
	}
	// Output:
	// Acme has 1 seat, <nil>
	// company.yaml:4:22: roles[0].titel: is not a known key; write title
	// company.yaml:4:52: roles[0].runner.exec: is text, not a list; write [a, b], or one '- a' a line
}
