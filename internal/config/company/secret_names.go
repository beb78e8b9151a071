package company

import (
	"maps"
	"slices"
)

// SecretNames returns the sorted names, on the nodes, of all secrets that the company names.
func (c Company) SecretNames() []string {
	var names []string
	for _, p := range c.Providers {
		names = append(names, p.Key)
		for _, header := range p.Headers {
			names = append(names, secretsIn(header)...)
		}
	}

	for _, hook := range c.Hooks {
		names = append(names, hook.Secret)
	}
	for _, callback := range c.Callbacks {
		names = append(names, callback.Secret)
	}
	for _, in := range c.Integrations {
		names = slices.AppendSeq(names, maps.Values(in.Secrets))
	}
	for _, r := range c.Roles {
		names = append(names, r.secretNames()...)
	}

	slices.Sort(names)

	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return name == "" })
}

// secretNames may repeat names, and has "" for those that are not set.
func (r Role) secretNames() []string {
	names := slices.AppendSeq(r.EmailAccount.Secrets(), maps.Values(r.Secrets))
	if r.Slack != nil {
		names = append(names, r.Slack.Token, r.Slack.AppToken, r.Slack.SigningSecret)
	}
	if r.Web != nil {
		names = append(names, r.Web.Secret)
	}
	if repo := r.repository(); repo != nil {
		names = append(names, repo.Token, repo.AppKey)
	}

	return names
}
