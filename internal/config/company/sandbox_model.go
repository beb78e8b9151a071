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
	models, listed := fields.Get("models")
	if !ok {
		if listed {
			models.Refuse("needs model_provider, whose proxy enforces it", "add model_provider, or remove models")
		}
		return
	}
	switch {
	case !s.Local():
		n.Refuse("works only in a local sandbox, because the node's proxy holds the key", "remove provider or model_provider")
	case s.Network == nil:
		n.Refuse("needs the role's network, whose proxy attaches the key", "add network: none to the role, or list the other hosts that the command needs")
	}

	p := providerOf(n, declared)
	s.Model = &events.ModelProviderSpec{Name: p.Name, API: p.API, URL: p.URL, Key: p.Key, Headers: p.Headers}
	if listed {
		s.Model.Models = readSandboxModels(models)
	}
	if env, ok := fields.Get("env"); ok {
		checkModelEnv(env, s)
	}
}

const maxSandboxModels = 16

func readSandboxModels(n strictyaml.Place) []string {
	names, ok := n.Texts(maxSandboxModels)
	if ok && (len(names) == 0 || slices.Contains(names, "")) {
		n.Refuse("lacks a model's name", "write models: [NAME], with the name that the provider uses")
	}
	return names
}

// checkSandboxPrice warns of a price that does not say which models it is for. It does so without a usd cap too,
// because the cap of another seat can cover the work. at is where the role was read.
func (r Role) checkSandboxPrice(at strictyaml.Place) {
	proxied := r.Sandbox != nil && r.Sandbox.Model != nil
	if proxied && r.Price != nil && len(r.Sandbox.Model.Models) == 0 {
		at.Warn(r.Handle+" has a price, which counts for whichever model the sandbox's agent starts with", "write models: [NAME] into the sandbox, with the models that cost at most that price")
	}
}

// checkModelEnv refuses the variables that the node sets, and those that would give the provider's secrets to the command.
func checkModelEnv(env strictyaml.Place, s *events.SandboxSpec) {
	set := []string{"JOB_MODEL_URL", "OPENAI_BASE_URL", "OPENAI_API_KEY"}
	if s.Model.API == APIAnthropic {
		set = []string{"JOB_MODEL_URL", "ANTHROPIC_BASE_URL", "ANTHROPIC_API_KEY"}
	}

	withheld := []string{s.Model.Key}
	for _, text := range s.Model.Headers {
		withheld = append(withheld, secretsIn(text)...)
	}
	isWithheld := func(name string) bool { return s.Secrets[name] != "" && slices.Contains(withheld, s.Secrets[name]) }

	for _, name := range slices.Sorted(maps.Keys(s.Env)) {
		switch {
		case slices.Contains(set, name):
			env.Refuse(name+" is set by the node, because the sandbox has model_provider", "remove it")
		case slices.ContainsFunc(secretsIn(s.Env[name]), isWithheld):
			env.Refuse(name+" would give the command a secret of the provider "+s.Model.Name, "remove it; the proxy attaches the key")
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
