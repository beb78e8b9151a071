package node

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner/isolation"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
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

// moveLeftovers moves the temporary files that a dead node's programs and servers left, and returns the folders that are to
// be removed. None of these may run any more.
func moveLeftovers(seats string) (old []string) {
	left, _ := os.ReadDir(seats) // there is none before the first program
	for _, seat := range left {
		folder := folderOf(seats, seat.Name())
		old = slices.Concat(old, isolation.EmptyServerFolders(folder), folder.MoveRuns())
	}
	return old
}

// checkServers returns the user, secret or program that this node lacks for a role's servers. Unlike agents.servers, it
// makes no folders.
func (n *Node) checkServers(ctx context.Context, role company.Role) error {
	for _, s := range role.Servers {
		if err := n.checkServer(ctx, role, s); err != nil {
			return fmt.Errorf("the server %s: %w", s.Name, err)
		}
	}

	return nil
}

func (n *Node) checkServer(ctx context.Context, role company.Role, s company.ToolServer) error {
	texts := []map[string]string{s.Env, s.Headers}
	if o := s.OAuth; o != nil {
		texts = append(texts, map[string]string{"id": o.ClientID, "secret": o.ClientSecret})
	}
	for _, named := range texts {
		if _, _, err := n.withSecrets(ctx, role, named); err != nil {
			return err
		}
	}

	user, err := userOf(role)
	if err != nil {
		return err
	}
	if len(s.Command) == 0 || strings.Contains(s.Command[0], company.SeatDir) { // the seat's folder may not exist yet
		return nil
	}

	program := subprocess.Program{Command: s.Command, User: user, Limits: subprocess.Limits(role.Limits)}
	if err := n.isolation().Role(role).Check(program, isolation.Program{}); err != nil {
		return fmt.Errorf("%s: %w", s.Command[0], err)
	}

	return nil
}

// servers returns the MCP servers that the company gives to a seat, with the node's secrets.
func (a agents) servers(ctx context.Context, handle string) ([]toolserver.Spec, error) {
	c, _ := a.n.roster.Current()
	role, _ := c.Role(handle) // without one the seat has no servers, and runs no turns
	if len(role.Servers) == 0 {
		return nil, nil
	}
	user, err := userOf(role)
	if err != nil {
		return nil, err
	}
	specs := make([]toolserver.Spec, len(role.Servers))
	for i, s := range role.Servers {
		spec, at, err := a.placeServer(role, s, user)
		if err != nil {
			return nil, err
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
			spec.OAuth = &toolserver.ClientCredentials{TokenURL: o.TokenURL, ClientID: client["id"], ClientSecret: client["secret"], Scopes: o.Scopes, Params: o.Params}
			spec.Hide = subprocess.Hide{hide, hideClient}.Replace
		}
		specs[i] = spec
	}
	return specs, nil
}

// placeServer makes the folders of one of a role's servers. It returns the server without its secrets, and what fills in
// company.SeatDir.
func (a agents) placeServer(role company.Role, s company.ToolServer, user *subprocess.User) (spec toolserver.Spec, at *strings.Replacer, err error) {
	seat := a.n.isolation().Role(role)
	isolated := false
	if s.URL == "" {
		if isolated, err = seat.Isolates(s.Command, user); err != nil {
			return spec, nil, fmt.Errorf("the server %s: %w", s.Name, err)
		}
	}

	place, err := isolation.PlaceServer(folderOf(a.n.SeatsDir, role.Handle), role, s, user, isolated)
	if err != nil {
		return spec, nil, err
	}

	at = strings.NewReplacer(company.SeatDir, place.SeatDir)
	spec = toolserver.Spec{
		Name: s.Name, Dir: place.Home.Work, Env: place.Home.Env(), User: place.User, URL: s.URL, Here: s.Here, Reads: s.Reads,
		Timeout: s.Timeout, Result: int(s.Result), Calls: s.CallsAtOnce(role), Limits: subprocess.Limits(role.Limits),
		StartTimeout: s.StartTimeout, Tools: s.Tools, PassRequester: s.PassRequester, Operations: s.Operations,
	}
	for _, arg := range s.Command {
		spec.Command = append(spec.Command, at.Replace(arg))
	}
	if isolated {
		spec.Env = append(seat.ServerVariables(), spec.Env...)
		spec.Own = place.Own
		seat.LinkShown(place.Home.Home)
		program := isolation.Program{Command: spec.Command, Own: place.Own}
		spec.Confine = func() *subprocess.Confinement { return seat.Confine(program) }
	}

	return spec, at, nil
}
