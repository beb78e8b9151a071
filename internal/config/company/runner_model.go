package company

import (
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// Proxied reports whether the program asks its model through the node.
func (e ExecSpec) Proxied() bool { return e.Provider.Name != "" }

// readExecModel reads model_provider, models and journal. The runner's other options must have been read.
func (r *RunnerSpec) readExecModel(fields strictyaml.Map, kind string, declared map[string]Provider) {
	n, ok := fields.Get("model_provider")
	journal, chosen := fields.Get("journal")
	r.Exec.Models = readProxiedModels(fields)
	switch {
	case !ok && chosen:
		journal.Refuse("needs model_provider, whose proxy records the model's answers", "add model_provider, or remove journal")
		return
	case !ok:
		return
	case kind != "exec":
		n.Refuse("is only for exec runners", "remove it")
		return
	case r.Exec.Multiplex:
		n.Refuse("does not work with multiplex, since the node could not tell which turn a request is for", "remove multiplex")
	}

	r.Exec.Provider = providerOf(n, declared)
	replayable := !r.Acts && r.SessionSize == 0
	r.Exec.Journal = replayable
	if chosen {
		r.Exec.Journal, _ = journal.Bool()
	}
	if r.Exec.Journal && !replayable {
		journal.Refuse("does not work with acts_outside or session, since each attempt would repeat what the program does by itself",
			"remove journal; or give the program's own actions to turn.step, and remove the other key")
	}
}

// checkExecModel checks the rest of a role whose program asks its model through the node.
func (r Role) checkExecModel(fields strictyaml.Map) {
	if env, has := fields.Get("env"); has && r.Runner.Exec.Proxied() {
		checkModelEnv(env, r.Env, r.Secrets, r.Runner.Exec.Provider, "runner")
	}
}

// checkJournals refuses journals that would stay empty. roles is where c.Roles were read.
func (c *Company) checkJournals(roles strictyaml.Place) {
	if c.Retention().Turns > 0 || len(c.Roles) == 0 {
		return
	}

	places, _ := roles.List(maxRoles)
	for i, r := range c.Roles {
		if r.Runner.Exec.Journal {
			places[i].Refuse("the journal of "+r.Handle+" needs the record of turns, which retention.turns switches off", "raise retention.turns, or write journal: false into the runner")
		}
	}
}
