package subprocess

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// ErrAlive says that processes could not be proven dead. Their seat must not be given up before
// Started.EndChildren succeeded (spec H6, H7).
var ErrAlive = errors.New("processes of the run may still be alive")

// aliveError names the processes that a person has to end by hand.
type aliveError struct{ processes []string }

// newAlive describes the processes while they are there to be looked at.
func newAlive(ps []process) error {
	var all []string
	for _, p := range ps {
		if len(ps) > 1 && isKeeper(p) {
			continue // it waits for the others
		}
		text := strconv.Itoa(p.pid)
		if p.name != "" {
			text += fmt.Sprintf(" (%s, user %s)", p.name, userOf(p))
		}
		if p.stuck {
			text += ", which hangs in the kernel"
		}
		all = append(all, text)
	}
	return &aliveError{all}
}

// maxNamed is how many processes an error names.
const maxNamed = 10

func (e *aliveError) Error() string {
	named := strings.Join(e.processes[:min(len(e.processes), maxNamed)], "; ")
	if more := len(e.processes) - maxNamed; more > 0 {
		named += fmt.Sprintf("; and %d more", more)
	}
	return fmt.Sprintf("this node cannot end what it has started for the seat: process %s; end it as root (kill -9): the seat waits until it is gone", named)
}

func (e *aliveError) Is(target error) bool { return target == ErrAlive }
