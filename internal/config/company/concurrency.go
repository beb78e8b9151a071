package company

import (
	"fmt"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// MaxConcurrency is how many turns a seat may run at once.
const MaxConcurrency = 1000

// MaxTurns returns how many turns the role's seat runs at once: 1 unless its file says more.
func (r Role) MaxTurns() int { return max(r.Concurrency, 1) }

func (r *Role) readConcurrency(fields strictyaml.Map) {
	n, has := fields.Get("concurrency")
	if !has {
		return
	}
	turns, ok := n.Int()
	if ok && (turns < 1 || turns > MaxConcurrency) {
		n.Refuse(fmt.Sprintf("is outside 1 to %d", MaxConcurrency), "write how many conversations the seat may serve at once, such as 20")
	}
	r.Concurrency = turns
	if turns > 1 && r.Dir != "" {
		n.Warn("lets several turns work in the same dir at once", "remove dir, so that each turn gets a folder of its own, unless the program's runs can share one")
	}
}

// readMultiplex reports whether one kept program gets all turns of the seat.
func readMultiplex(runner strictyaml.Map, kind string, kept bool) bool {
	n, has := runner.Get("multiplex")
	if !has {
		return false
	}
	multiplex, _ := n.Bool()
	switch {
	case kind != "exec":
		n.Refuse("is only for exec runners", "remove it")
	case multiplex && !kept:
		n.Refuse("needs a program that stays between turns", "add keep_alive: 5m, or remove multiplex")
	}
	return multiplex
}
