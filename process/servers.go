package process

import (
	"context"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/child"
	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/internal/agent/isolation"
	"github.com/seat-tenure/tenure/servers"
)

// serversStartTime returns the longest start_timeout of a seat's servers.
func (n *Node) serversStartTime(handle string) (longest time.Duration) {
	c, _ := n.roster.Current()
	role, _ := c.Role(handle)
	for _, s := range role.Servers {
		longest = max(longest, s.StartTimeout)
	}
	return longest
}

// emptyServersFolders moves the temporary files that a dead node's servers left, and returns the folders that are to be
// removed. None of these servers may run any more.
func emptyServersFolders(seats string) (old []string) {
	left, _ := os.ReadDir(seats) // there is none before the first program
	for _, seat := range left {
		old = append(old, isolation.EmptyServerFolders(folderOf(seats, seat.Name()))...)
	}
	return old
}

// servers returns the MCP servers that the company gives to a seat, with the node's secrets.
func (a agents) servers(ctx context.Context, handle string) ([]servers.Spec, error) {
	c, _ := a.n.roster.Current()
	role, _ := c.Role(handle) // without one the seat has no servers, and runs no turns
	if len(role.Servers) == 0 {
		return nil, nil
	}
	user, err := userOf(role)
	if err != nil {
		return nil, err
	}
	specs := make([]servers.Spec, len(role.Servers))
	for i, s := range role.Servers {
		place, err := isolation.PlaceServer(folderOf(a.n.SeatsDir, handle), role, s, user)
		if err != nil {
			return nil, err
		}
		var confined *child.Confinement
		if role.Confine && s.URL == "" {
			confined = &child.Confinement{Hidden: a.n.hidden(), Frozen: a.n.frozen(), Own: place.Home.All}
		}
		at := strings.NewReplacer(company.SeatDir, place.SeatDir)
		spec := servers.Spec{
			Name: s.Name, Dir: place.Home.Work, Env: place.Home.Env, User: place.User, URL: s.URL, Here: s.Here, Reads: s.Reads,
			Timeout: s.Timeout, Result: int(s.Result), Calls: s.CallsAtOnce(role), Limits: child.Limits(role.Limits), Confined: confined,
			StartTimeout: s.StartTimeout, Tools: s.Tools, PassRequester: s.PassRequester, Operations: s.Operations,
		}
		for _, arg := range s.Command {
			spec.Command = append(spec.Command, at.Replace(arg))
		}
		env, hide, err := a.n.withSecrets(ctx, role, s.Env)
		if err == nil && s.URL != "" {
			spec.Headers, hide, err = a.n.withSecrets(ctx, role, s.Headers)
		}
		if err != nil {
			return nil, err
		}
		for _, name := range slices.Sorted(maps.Keys(env)) {
			spec.Env = append(spec.Env[:len(spec.Env):len(spec.Env)], name+"="+at.Replace(env[name]))
		}
		spec.Hide = hide
		if o := s.OAuth; o != nil {
			client, hideClient, err := a.n.withSecrets(ctx, role, map[string]string{"id": o.ClientID, "secret": o.ClientSecret})
			if err != nil {
				return nil, err
			}
			spec.OAuth = &servers.ClientCredentials{TokenURL: o.TokenURL, ClientID: client["id"], ClientSecret: client["secret"], Scopes: o.Scopes}
			spec.Hide = child.Hide{hide, hideClient}.Replace
		}
		specs[i] = spec
	}
	return specs, nil
}
