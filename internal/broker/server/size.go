package server

import natsserver "github.com/nats-io/nats-server/v2/server"

// Voters returns the cluster's members, with those marked online that have a route to this server. Unlike Members it
// waits for nobody, and is up to four seconds late.
func (s *Server) Voters() ([]Member, error) {
	members, err := s.knownMembers()
	if err != nil {
		return nil, err
	}
	routes, err := s.ns.Routez(&natsserver.RoutezOptions{})
	if err != nil {
		return nil, err
	}

	for _, route := range routes.Routes {
		if i := findMember(members, route.RemoteName); i >= 0 {
			members[i].Name, members[i].Online = route.RemoteName, true
		}
	}

	return members, nil
}

// size returns how many servers keep the log: as many as this one's streams have replicas, or else as its routes name.
func (s *Server) size() int {
	if n := int(s.replicas.Load()); n > 1 {
		return n
	}

	return s.servers
}

// replicas returns the greatest number of replicas that a stream has, or 0 if the survey has no stream.
func (v survey) replicas() (n int) {
	for _, report := range v {
		for _, c := range report.streams {
			n = max(n, c.replicas)
		}
	}

	return n
}
