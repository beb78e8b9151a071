package server

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	systemUser = "system"
	// memberTimeout is how long a server may take to answer before it counts as offline.
	memberTimeout = 2 * time.Second
	// removeTimeout outlasts the election that the loss of a server may have caused.
	removeTimeout = 20 * time.Second
)

// addSystemUser adds a user of NATS' system account who can connect only from this process, and returns the password.
func addSystemUser(opts *natsserver.Options) (password string, err error) {
	// Given a system account but no authorization block, NATS admits anonymous clients to the global account.
	if err := opts.ProcessConfigString("authorization {}"); err != nil {
		return "", err
	}
	account := natsserver.NewAccount(natsserver.DEFAULT_SYSTEM_ACCOUNT)
	user := &natsserver.User{
		Username: systemUser, Password: rand.Text(), Account: account, AllowedConnectionTypes: map[string]struct{}{"IN_PROCESS": {}},
	}
	opts.Accounts, opts.Users = append(opts.Accounts, account), append(opts.Users, user)
	return user.Password, nil
}

func (s *Server) connectAsSystem(more ...nats.Option) (*nats.Conn, error) {
	opts := []nats.Option{nats.InProcessServer(s.ns), nats.UserInfo(systemUser, s.systemSecret), nats.NoReconnect()}

	return nats.Connect("", append(opts, more...)...)
}

// Member is a server that has a vote in an embedded cluster.
type Member struct {
	ID     string // see ServerID
	Name   string // "" if this server has not met it since its start
	Online bool
}

// knownMembers returns the members as this server knows them. Only it is marked online.
func (s *Server) knownMembers() ([]Member, error) {
	members := []Member{{ID: broker.ServerID(s.Name()), Name: s.Name(), Online: true}}
	if s.systemSecret == "" {
		return members, nil
	}
	info, err := s.ns.Jsz(nil)
	if err != nil || info.Meta == nil {
		return nil, fmt.Errorf("%w: this node's server is not part of its cluster now; ask another node", events.ErrUnavailable)
	}
	for _, peer := range info.Meta.Replicas {
		m := Member{ID: peer.Peer}
		if broker.ServerID(peer.Name) == m.ID { // otherwise the name is a placeholder
			m.Name = peer.Name
		}
		if m.ID != members[0].ID {
			members = append(members, m)
		}
	}
	return members, nil
}

// Members lists the cluster's servers, and pings them to tell which are online. It needs no quorum.
func (s *Server) Members(ctx context.Context) ([]Member, error) {
	members, err := s.knownMembers()
	if err != nil || len(members) == 1 {
		return members, err
	}

	markOnline := func(from natsserver.ServerID) {
		if i := findMember(members, from.Name); i >= 0 {
			members[i].Name, members[i].Online = from.Name, true
		}
	}
	allOnline := func() bool { return !slices.ContainsFunc(members, func(m Member) bool { return !m.Online }) }
	if err := pingServers(ctx, s, "IDZ", nil, markOnline, allOnline); err != nil {
		return nil, err
	}

	return members, context.Cause(ctx)
}

// pingServers sends one of NATS' monitoring requests to s and to all servers that it has a route to. It passes each reply
// to add, until complete is true, memberTimeout has passed, or ctx ends. None of these is an error.
func pingServers[Reply any](ctx context.Context, s *Server, kind string, request []byte, add func(Reply), complete func() bool) error {
	nc, err := s.connectAsSystem()
	if err != nil {
		return err
	}
	defer nc.Close()

	replies, err := nc.SubscribeSync(nc.NewInbox())
	if err != nil {
		return err
	}
	if err := nc.PublishRequest("$SYS.REQ.SERVER.PING."+kind, replies.Subject, request); err != nil {
		return err
	}

	for end := time.Now().Add(memberTimeout); !complete() && time.Now().Before(end) && ctx.Err() == nil; {
		msg, err := replies.NextMsg(readyPoll) // a route may close meanwhile, so that no reply is missing any more
		if errors.Is(err, nats.ErrTimeout) {
			continue
		}
		if err != nil {
			return err
		}

		var reply Reply
		if err := json.Unmarshal(msg.Data, &reply); err != nil {
			return err
		}
		add(reply)
	}

	return nil
}

func findMember(members []Member, nameOrID string) int {
	return slices.IndexFunc(members, func(m Member) bool { return m.ID == nameOrID || m.ID == broker.ServerID(nameOrID) })
}

func unknownServer(name string) error {
	return errcode.New(errcode.UnknownServer, "the event log has no server %q; `tenure server ls` lists them", name)
}

// Removable returns the member with that name or ID, or the refusal to remove it from a log with so many replicas.
func Removable(members []Member, name string, replicas int) (Member, error) {
	online := 0
	for _, m := range members {
		if m.Online {
			online++
		}
	}
	switch i := findMember(members, name); {
	case i < 0:
		return Member{}, unknownServer(name)
	case members[i].Online:
		return Member{}, errcode.New(errcode.ServerOnline, "server %s is online; stop it first", name)
	case online <= len(members)/2:
		return Member{}, errcode.New(errcode.NoQuorum, "only %d of %d servers are online, and a removal needs a majority; start the others, or restore a backup", online, len(members))
	case online < replicas:
		return Member{}, errcode.New(errcode.TooFewServers, "%d servers are online, and the event log has %d replicas; start a replacement first (`tenure init --add`), or shrink five servers with `tenure server resize 3`", online, replicas)
	default:
		return members[i], nil
	}
}

// RemoveMember removes a server from the cluster, which then moves its replicas to another. After events.ErrUnknown the
// removal may still take effect. Only a certain one is put on the roll, since the cluster may otherwise need that server.
func (s *Server) RemoveMember(ctx context.Context, m Member) error {
	ctx, cancel := context.WithTimeout(ctx, removeTimeout)
	defer cancel()
	for {
		// An answer may be lost in an election, so the list of members decides.
		failed := s.askAsSystem(ctx, natsserver.JSApiRemoveServer, natsserver.JSApiMetaServerRemoveRequest{Peer: m.ID})
		if members, err := s.knownMembers(); err == nil && findMember(members, m.ID) < 0 {
			s.panel.change(func() { s.panel.own.Roll = s.panel.own.Roll.Remove(m.ID, time.Now().UTC()) })
			s.keepRoll()

			return nil
		}
		if !retry.Sleep(ctx, askAgain) {
			return errors.Join(events.ErrUnknown, failed)
		}
	}
}

// askAsSystem sends one request to the part of JetStream's API that needs the system account.
func (s *Server) askAsSystem(ctx context.Context, subject string, request any) error {
	nc, err := s.connectAsSystem()
	if err != nil {
		return err
	}
	defer nc.Close()

	ctx, cancel := context.WithTimeout(ctx, memberTimeout)
	defer cancel()
	body, err := json.Marshal(request)
	if err != nil {
		return err
	}
	msg, err := nc.RequestWithContext(ctx, subject, body)
	if err != nil {
		return err
	}
	var response natsserver.ApiResponse
	if err := json.Unmarshal(msg.Data, &response); err != nil {
		return err
	}
	return response.ToError()
}
