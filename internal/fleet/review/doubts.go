package review

import (
	"errors"
	"reflect"
	"slices"

	"github.com/seat-tenure/tenure/internal/config/company"
)

// A doubt says what follows from a check that gave no result. Of several doubts, the greatest counts.
type doubt int

const (
	noDoubt      doubt = iota // the file is applied anyway
	passingDoubt              // a later review may find out
	lastingDoubt              // no review can find out
)

// doubt returns what follows if the answer lacks a result.
func (a Answer) doubt() doubt {
	if errors.Is(a.Err, errTooLarge) {
		return lastingDoubt
	}

	return passingDoubt
}

// AskAgain reports whether waiting may help: an answer is missing, and nothing else holds the file up.
func (r Report) AskAgain() bool { return (r.pending || r.passing > 0) && r.passing == len(r.Stops) }

// addDoubt counts what could stop a seat among the stops, so that a client which reads only these refuses the file too.
func (r *Report) addDoubt(path string, d doubt) {
	stop := company.Problem{Path: path, Message: "the change could stop a running seat, and "}
	switch d {
	case noDoubt:
		return
	case passingDoubt:
		r.passing++
		stop.Message += "could not be checked just now"
		stop.Fix = "try again when the seat's nodes and MCP servers answer"
	case lastingDoubt:
		stop.Message += "cannot be checked before it is applied"
		stop.Fix = "check the names of its tools, or try it on a new seat first"
	}

	r.Stops = append(r.Stops, stop)
}

// needsMore reports whether a node that can run the seat now may be unable to run it afterwards.
func (s Seat) needsMore() bool {
	had := needs(s.Before)

	return slices.ContainsFunc(needs(s.After), func(need any) bool {
		return !slices.ContainsFunc(had, func(old any) bool { return reflect.DeepEqual(old, need) })
	})
}

// needs returns the settings that decide whether a node can run a role. It must have all that Local.Check depends on.
func needs(r company.Role) []any {
	runner := r.Runner
	all := []any{
		r.Placement,
		[]any{r.Env, r.User, r.Dir, r.Limits, r.Confine, r.Network},
		[]any{runner.Traits().Name, runner.Exec.Program, runner.Agent.Name, runner.Agent.Command, runner.Agent.Env, runner.Settings()},
	}

	if runner.Exec.Proxied() {
		all = append(all, runner.Exec.Provider)
	}
	for _, m := range runner.Models() {
		all = append(all, m.Provider)
	}
	for _, s := range r.Servers {
		if len(s.Command) > 0 || usesSecret(s, "") {
			all = append(all, []any{s.Command, s.Env, s.Headers, s.OAuth})
		}
	}

	for name, secret := range r.Secrets {
		all = append(all, [2]string{name, secret})
	}
	for _, secret := range r.EmailAccount.Secrets() {
		all = append(all, secret)
	}

	if r.Slack != nil {
		all = append(all, r.Slack.Token, r.Slack.AppToken)
	}
	if r.Sandbox != nil {
		all = append(all, r.Sandbox)
	}

	return all
}
