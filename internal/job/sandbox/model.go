package sandbox

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm/modelproxy"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/durable"
	"github.com/seat-tenure/tenure/internal/lib/egress"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

const (
	// countFile, in controlDir, has what the model proxy has counted so far. It outlasts a keeper that is killed.
	countFile = "usage.json"
	// correctFor is how long after its start a launch's charge can be corrected. The ledger forgets a charge a day
	// later, and would then add the correction to it.
	correctFor = (budget.CountDays - 1) * 24 * time.Hour
	// minPollWithin keeps a short restart of the node from delaying the command.
	minPollWithin = 30 * time.Second
	// dummyKey is for clients that do not start without a key.
	dummyKey = "attached-by-the-node"
)

// Charge charges what the model proxy of a launch has counted, in place of any older count.
type Charge func(context.Context, Ref, budget.Count) error

// Ending returns the Ref for the last poll before a launch is stopped. After that poll its model proxy refuses all
// requests, so the usage in the answer misses none.
func (r Ref) Ending() Ref {
	r.Seal = r.Spec.Model != nil
	return r
}

// model finds the address and the key of a spec's model provider on this node. It returns nil if the spec has none.
// vars are the command's variables, which must not have the key under another secret's name.
func (get Secrets) model(ctx context.Context, spec *events.ModelProviderSpec, vars map[string]string) (*modelproxy.Config, error) {
	if spec == nil {
		return nil, nil
	}
	pool := provider.Pool{Secret: get, Getenv: os.Getenv}
	access, err := pool.Access(ctx, company.Provider{Name: spec.Name, API: spec.API, URL: spec.URL, Key: spec.Key, Headers: spec.Headers})
	if err != nil {
		return nil, err
	}

	if name := variableWith(vars, access.Secrets...); name != "" {
		return nil, fmt.Errorf("%s would give the command a secret of the provider %s; remove it from sandbox.env", name, spec.Name)
	}

	return &modelproxy.Config{API: spec.API, URL: access.URL, Header: access.Header, Secrets: access.Secrets, Models: spec.Models}, nil
}

// keeperEnv returns the keeper's environment. The model's key and the repository's secret reach it on stdin alone, so /proc
// does not show them.
func (p launchPlan) keeperEnv() []string {
	return slices.DeleteFunc(inheritedEnv(), func(entry string) bool {
		name, value, _ := strings.Cut(entry, "=")
		if p.Cache != "" && strings.EqualFold(name, npmCache) { // in another spelling, it would not be replaced
			return true
		}

		value = strings.TrimSpace(value)

		return p.Model != nil && slices.Contains(p.Model.Secrets, value) || p.Checkout != nil && p.Checkout.Secret == value
	})
}

// serveModel puts the model proxy at the network proxy's own address, and tells the command where that is.
func (k *keeper) serveModel(ctx context.Context, dir string, proxy *egress.Proxy, program *subprocess.Program) {
	refusals := &egress.Refusals{Hide: subprocess.Hide{k.hide}, Report: func(request, _ string) {
		fmt.Fprintf(k.refusals, "tenure: refused a request for %s\n", request)
	}}
	changes := &egress.Refusals{Hide: subprocess.Hide{k.hide}, Report: func(how, _ string) {
		fmt.Fprintf(k.refusals, "tenure: the model proxy %s\n", how)
	}}
	k.steps = newStepLog(appendTo(filepath.Join(dir, fileNames[StepsFile])), k.hide)
	k.model = modelproxy.New(ctx, *k.Model, modelproxy.Deps{
		Transport: provider.Transport(),
		Store:     func(used budget.Count) error { return durable.WriteJSON(filepath.Join(dir, countFile), used) },
		Refused:   func(path, why string) { refusals.Add(path+": "+why, "") }, // one path can be refused for several reasons
		Changed:   func(how string) { changes.Add(how, "") },
		Record:    k.steps.add,
	})
	k.model.AdmitFor(k.PollWithin)
	proxy.Own = k.model

	url := "http://" + proxy.Address().String()
	program.Env = append(program.Env, "JOB_MODEL_URL="+url)
	program.Env = append(program.Env, k.Model.Env(url, dummyKey)...)
	program.Env = append(program.Env, assignments(modelNames(*k.Model, k.Ref.Spec.Env, k.inherited))...)
}

// inherited returns what the command gets of a model's variable in the node's environment. Package subprocess passes
// none to a program that is confined or has its own user.
func (p launchPlan) inherited(name string) string {
	if p.User != nil || p.Confined != nil {
		return ""
	}
	return os.Getenv(name)
}

// modelNames returns the variables that tell the command which models to ask. The proxy can replace a model's name, but
// not the form that an agent gives its requests for that model. own is the role's sandbox.env, and inherited reads what the command
// gets of the node's environment.
func modelNames(cfg modelproxy.Config, own map[string]string, inherited func(string) string) map[string]string {
	if len(cfg.Models) == 0 {
		return nil
	}

	isChosen := func(name string) bool {
		_, set := own[name]
		return set || slices.Contains(cfg.Models, inherited(name))
	}
	names := map[string]string{"JOB_MODEL": cfg.Models[0]}
	if cfg.API == company.APIAnthropic {
		if !isChosen("ANTHROPIC_DEFAULT_MODEL") { // ANTHROPIC_MODEL would override it
			names["ANTHROPIC_MODEL"] = cfg.Models[0]
		}
		addClaudeAliases(names, cfg.Models)
	}
	maps.DeleteFunc(names, func(name, _ string) bool { return isChosen(name) })

	return names
}

// addClaudeAliases says what Claude Code's aliases stand for. An alias keeps to its family if the role lists that, so small
// requests still go to a listed Haiku. Among several of a family, Claude Code chooses, because we do not know the cheapest.
func addClaudeAliases(names map[string]string, models []string) {
	for _, family := range []string{"HAIKU", "SONNET", "OPUS", "FABLE"} {
		name := "ANTHROPIC_DEFAULT_" + family + "_MODEL"
		listed := slices.DeleteFunc(slices.Clone(models), func(model string) bool { return !strings.Contains(strings.ToUpper(model), family) })
		switch len(listed) {
		case 0:
			names[name] = models[0]
		case 1:
			names[name] = listed[0]
		}
	}
}

// counted replaces the usage that the command states with the model proxy's, if there is one.
func (k *keeper) counted(s Status) Status {
	if k.model != nil {
		s.Usage, _ = json.Marshal(k.model.Count()) // numbers always encode
		s.Exhausted = k.model.Exhausted()
	}
	return s
}

// lastCount returns what the model proxy of a keeper that is gone had counted, or nil if that is unknown.
func lastCount(dir string) (usage json.RawMessage) {
	_ = loadJSON(filepath.Join(dir, countFile), &usage)
	return usage
}

// chargeCount charges the final count of a sandbox that is about to be deleted. The holder may have an older count, or none,
// because this node did not answer in time.
func (l *Local) chargeCount(ctx context.Context, id string) error {
	var usage budget.Count
	ref, unread := l.latest(id)
	started, missing := os.Stat(filepath.Join(l.control(id), refFile))

	counted := json.Unmarshal(lastCount(l.control(id)), &usage) == nil && unread == nil && missing == nil
	if counted && time.Since(started.ModTime()) < correctFor {
		return l.Counted(ctx, ref, usage)
	}

	return nil
}
