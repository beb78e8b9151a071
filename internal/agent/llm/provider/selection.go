package provider

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/company"
)

// ChatName stands for the node's chat where a provider is named, unless the company has one of that name.
const ChatName = "chat"

// Selection says which models to probe.
type Selection struct {
	Names   []string // of providers or roles; none for all
	Model   string   // replaces the roles' models of the named providers; "" for none
	HasChat bool     // the node file has one
}

// From returns the selected models, each once.
func (s Selection) From(c company.Company) ([]company.ModelChoice, error) {
	var used, selected []company.ModelChoice
	for _, r := range c.Roles {
		used = append(used, modelsOf(r)...)
	}
	if s.HasChat {
		used = append(used, company.ModelChoice{})
	}
	switch {
	case len(s.Names) == 0 && s.Model != "":
		return nil, errors.New("--model needs the name of a provider, as in: tenure provider check anthropic --model MODEL")
	case len(s.Names) == 0 && len(used) == 0:
		return nil, errors.New("no role has a model; name a provider and a model, as in: tenure provider check anthropic --model MODEL")
	case len(s.Names) == 0:
		selected = used
	}
	for _, name := range s.Names {
		models, err := s.named(c, name, used)
		if err != nil {
			return nil, err
		}
		selected = append(selected, models...)
	}
	var distinct []company.ModelChoice
	for _, m := range selected {
		if !slices.ContainsFunc(distinct, func(o company.ModelChoice) bool {
			return o.Provider.Name == m.Provider.Name && o.Name == m.Name && bytes.Equal(o.Options, m.Options)
		}) {
			distinct = append(distinct, m)
		}
	}
	return distinct, nil
}

// modelsOf returns the models that a role's runner is, or that its program may ask.
func modelsOf(r company.Role) []company.ModelChoice {
	all := slices.Clip(r.Runner.Models())
	for _, name := range r.Runner.Exec.Models {
		all = append(all, company.ModelChoice{Provider: r.Runner.Exec.Provider, Name: name})
	}

	return all
}

// named returns the models that a name selects. used are those of all roles.
func (s Selection) named(c company.Company, name string, used []company.ModelChoice) ([]company.ModelChoice, error) {
	p, isProvider := c.Provider(name)
	role, isRole := c.Role(name)
	switch {
	case isProvider:
	case isRole && s.Model != "":
		return nil, fmt.Errorf("%s is a role, and --model needs a provider", name)
	case isRole && len(modelsOf(role)) == 0:
		return nil, fmt.Errorf("the runner of %s is not a model, and lists none", name)
	case isRole:
		return modelsOf(role), nil
	case name == ChatName:
		p, used = company.Provider{}, append(slices.Clip(used), company.ModelChoice{})
	default:
		return nil, fmt.Errorf("there is no provider or role %q; the providers are %s", name, strings.Join(c.ProviderNames(), ", "))
	}
	models := slices.DeleteFunc(slices.Clone(used), func(m company.ModelChoice) bool {
		return m.Provider.Name != p.Name || s.Model != "" && m.Name != s.Model
	})
	switch {
	case len(models) > 0:
		return models, nil
	case s.Model != "":
		return []company.ModelChoice{{Provider: p, Name: s.Model}}, nil
	}

	return nil, fmt.Errorf("no role uses the provider %s with a model that it names; name one of its models with --model", name)
}
