package server

import (
	"cmp"
	"crypto/subtle"
	"slices"
	"strings"

	natsserver "github.com/nats-io/nats-server/v2/server"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// secondUser is the name under which a server knows the clients that gave its second secret.
const secondUser = broker.NodeUser + "@second"

// newServer returns a server with these options. NATS knows one password for each user, so a server with a second secret
// checks all credentials itself. Without one, NATS does.
func (c Config) newServer(opts *natsserver.Options) (*natsserver.Server, error) {
	if c.Cluster == nil || c.Cluster.NextSecret+c.Cluster.OldSecret == "" {
		return natsserver.NewServer(opts)
	}

	second := cmp.Or(c.Cluster.NextSecret, c.Cluster.OldSecret)
	clients := &clientCheck{users: opts.Users, anonymous: opts.NoAuthUser, second: second}
	opts.CustomClientAuthentication = clients
	opts.CustomRouterAuthentication = routeCheck{user: opts.Cluster.Username, first: opts.Cluster.Password, second: second}

	var err error
	clients.ns, err = natsserver.NewServer(opts)

	return clients.ns, err
}

// rotation says where the server stands in a rotation of the secret, or returns "". Only that shows a forgotten restart,
// before the next step locks a node out or the last one leaves the old secret working.
func (s *Server) rotation() string {
	switch {
	case s.cluster.NextSecret != "":
		return vitals.FirstStep
	case s.cluster.OldSecret == "":
		return ""
	}

	const text = "is at step 2 of rotating the secret, and still accepts the old one"
	conns, err := s.ns.Connz(&natsserver.ConnzOptions{User: secondUser, Username: true})
	if err != nil || len(conns.Conns) == 0 {
		return text
	}

	var clients []string
	for _, conn := range conns.Conns {
		clients = append(clients, cmp.Or(conn.Name, conn.IP))
	}
	slices.Sort(clients)

	return text + " from " + shorten.Bytes(strings.Join(slices.Compact(clients), ", "), 200, "…")
}

func sameSecret(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

// A routeCheck admits the servers that have either secret.
type routeCheck struct{ user, first, second string }

func (r routeCheck) Check(route natsserver.ClientAuthentication) bool {
	given := route.GetOpts()
	return given.Username == r.user && (sameSecret(given.Password, r.first) || sameSecret(given.Password, r.second))
}

// A clientCheck admits the clients that NATS would admit, and NodeUser with the second secret.
type clientCheck struct {
	ns        *natsserver.Server // set before it starts
	users     []*natsserver.User
	anonymous string // the user of a client without credentials; "" if there is none
	second    string
}

func (k *clientCheck) Check(client natsserver.ClientAuthentication) bool {
	given := client.GetOpts()
	name := given.Username
	if name+given.Password+given.Token == "" {
		name = k.anonymous
	}

	i := slices.IndexFunc(k.users, func(u *natsserver.User) bool { return u.Username == name })
	if i < 0 {
		return false
	}
	user := *k.users[i]

	switch {
	case name == broker.NodeUser && sameSecret(given.Password, k.second):
		user.Username = secondUser
	case !sameSecret(given.Password, user.Password), name == systemUser && !inProcess(client):
		return false
	}

	return k.register(client, user)
}

// register gives the client its user's account and permissions, and reports whether it has them now. If the account is
// full, it has neither. RegisterUser does not tell, but it takes over the user's name only when it succeeds.
func (k *clientCheck) register(client natsserver.ClientAuthentication, user natsserver.User) bool {
	if user.Account != nil {
		// The server has made its own copy of the account, and only that one has the limits and imports.
		account, err := k.ns.LookupAccount(user.Account.Name)
		if err != nil {
			return false
		}
		user.Account = account
		user.Username += "@" + account.Name
	}
	client.RegisterUser(&user)

	return client.GetOpts().Username == user.Username
}

func inProcess(client natsserver.ClientAuthentication) bool {
	from := client.RemoteAddress()
	return from != nil && from.Network() == "pipe"
}
