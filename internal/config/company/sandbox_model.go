package company

import (
	"fmt"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// readSandboxModel reads sandbox.model_provider and sandbox.models. The rest of s must have been read.
func readSandboxModel(s *events.SandboxSpec, fields strictyaml.Map, declared map[string]Provider) {
	n, ok := fields.Get("model_provider")
	models := readProxiedModels(fields)
	if !ok {
		return
	}
	switch {
	case !s.Local():
		n.Refuse("works only in a local sandbox, because the node's proxy holds the key", "remove provider or model_provider")
	case s.Network == nil:
		n.Refuse("needs the role's network, whose proxy attaches the key", "add network: none to the role, or list the other hosts that the command needs")
	}

	p := providerOf(n, declared)
	s.Model = &events.ModelProviderSpec{Name: p.Name, API: p.API, URL: p.URL, Key: p.Key, Headers: p.Headers, Models: models}
	if env, ok := fields.Get("env"); ok {
		checkModelEnv(env, s.Env, s.Secrets, p, "sandbox")
	}
}

const maxProxiedModels = 16

// readProxiedModels reads the key models of a sandbox or a runner. It returns nil without that key.
func readProxiedModels(fields strictyaml.Map) []string {
	n, listed := fields.Get("models")
	if !listed {
		return nil
	}
	if _, proxied := fields.Get("model_provider"); !proxied {
		n.Refuse("needs model_provider, whose proxy enforces it", "add model_provider, or remove models")
		return nil
	}

	names, ok := n.Texts(maxProxiedModels)
	if ok && (len(names) == 0 || slices.Contains(names, "")) {
		n.Refuse("lacks a model's name", "write models: [NAME], with the name that the provider uses")
	}

	return names
}

// checkProxiedPrice warns of a price that does not say which models it is for. It does so without a usd cap too,
// because the cap of another seat can cover the work. at is where the role was read.
func (r Role) checkProxiedPrice(at strictyaml.Place) {
	if r.Price == nil {
		return
	}

	if s := r.Sandbox; s != nil && s.Model != nil && len(s.Model.Models) == 0 {
		at.Warn(r.Handle+" has a price, which counts for whichever model the sandbox's agent starts with", "write models: [NAME] into the sandbox, with the models that cost at most that price")
	}
	if e := r.Runner.Exec; e.Proxied() && len(e.Models) == 0 {
		at.Warn(r.Handle+" has a price, which counts for whichever model its program asks", "write models: [NAME] into the runner, with the models that cost at most that price")
	}
}

// checkModelEnv refuses the variables that the node sets, and those that would give the provider's secrets to the command.
// vars were read at env, secrets are the role's, and owner is the key that has model_provider.
func checkModelEnv(env strictyaml.Place, vars, secrets map[string]string, p Provider, owner string) {
	set := []string{"JOB_MODEL_URL", "OPENAI_BASE_URL", "OPENAI_API_KEY"}
	if p.API == APIAnthropic {
		set = []string{"JOB_MODEL_URL", "ANTHROPIC_BASE_URL", "ANTHROPIC_API_KEY"}
	}

	withheld := []string{p.Key}
	for _, text := range p.Headers {
		withheld = append(withheld, secretsIn(text)...)
	}
	isWithheld := func(name string) bool { return secrets[name] != "" && slices.Contains(withheld, secrets[name]) }

	for _, name := range slices.Sorted(maps.Keys(vars)) {
		switch {
		case slices.Contains(set, name):
			env.Refuse(name+" is set by the node, because the "+owner+" has model_provider", "remove it")
		case slices.ContainsFunc(secretsIn(vars[name]), isWithheld):
			env.Refuse(name+" would give the command a secret of the provider "+p.Name, "remove it; the proxy attaches the key")
		}
	}
}

// sandboxUnpriced reports whether the node counts the tokens of the role's sandbox, and has no price for them.
func (r Role) sandboxUnpriced() bool {
	return r.Sandbox != nil && r.Sandbox.Model != nil && r.Price == nil
}

// modelSize returns how many bytes of text a provider adds to a job's record.
func modelSize(m *events.ModelProviderSpec) int {
	if m == nil {
		return 0
	}
	return len(fmt.Sprint(m))
}
