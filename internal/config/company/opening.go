package company

import "github.com/seat-tenure/tenure/internal/config/strictyaml"

// readOpening reports whether a turn's first line has what the seat remembers. The prompts of models and agents rely on
// that, so only a program or a service can do without it.
func readOpening(runner strictyaml.Map, kind string) bool {
	n, has := runner.Get("opening")
	if !has {
		return true
	}
	if kind != "exec" && kind != "service" {
		n.Refuse("is only for exec and service runners", "remove it")
		return true
	}

	opening, _ := n.Bool()
	return opening
}
