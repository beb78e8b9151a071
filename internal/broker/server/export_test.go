package server

import (
	"context"
	"log/slog"
	"strconv"
	"strings"

	natsserver "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"golang.org/x/time/rate"
)

// What strangers may take of a server.
const (
	MaxSenders    = maxSenders
	MaxSenderSubs = maxSenderSubs
)

// StoppedBy says whether the server refuses writes for good once it has logged that.
func StoppedBy(line string) bool {
	s := &Server{log: &serverLog{log: slog.New(slog.DiscardHandler), conns: rate.NewLimiter(connLines, connLinesAtOnce)}}
	s.log.Errorf("%s", line)
	s.log.Errorf("something else")
	return s.StoreStopped()
}

type Survey = survey

// SurveyOf reads a word for each of the servers a, b, ...: the last sequence of its copy of the stream S, "new" for one
// that waits to join, "none" for a member without the stream, and "-" for one that is silent.
func SurveyOf(words string, replicas int) Survey {
	v := survey{}
	for i, word := range strings.Fields(words) {
		r := serverReport{joining: word == "new", streams: map[string]streamCopy{}}
		if last, err := strconv.ParseUint(word, 10, 64); err == nil {
			r.streams["S"] = streamCopy{last, replicas, false}
		}
		if word != "-" {
			v[string(rune('a'+i))] = r
		}
	}
	return v
}

func (v survey) MayJoin(earlier Survey, servers int) error { return v.mayJoin(earlier, servers) }

func (v survey) MayRestore(fleet string) error { return v.mayRestore(fleet) }

func (v survey) Behind(earlier Survey) []string { return v.behind(earlier) }

func (v survey) MayMend(streams []string, servers int) error { return v.mayMend(nil, streams, servers) }

// MarkRestoring makes a server's copy of S what an unfinished restore left.
func (v survey) MarkRestoring(name string) { v[name].streams["S"] = streamCopy{1, 3, true} }

var LedElsewhere = ledElsewhere

func (s *Server) Leaders() map[string]string { return s.leaders() }

// StartUnchecked starts a server as a build would that knows nothing of seals.
func (c Config) StartUnchecked(ctx context.Context) (*Server, error) {
	c.Log = slog.New(slog.DiscardHandler)
	return c.start(ctx, false)
}

var Advertise = advertise

func (s *Server) Rotation() string { return s.rotation() }

// AdmitsSender checks a client as a server does that has a second secret.
func (s *Server) AdmitsSender(client natsserver.ClientAuthentication) bool {
	sender := &natsserver.User{Username: clientUser, Account: natsserver.NewAccount("SENDERS")}
	return (&clientCheck{ns: s.ns, users: []*natsserver.User{sender}, second: "second"}).Check(client)
}

const HelloSubject = helloSubject

var SetElectionTimer = setElectionTimer

func (s *Server) RaftGroups() (map[string]natsserver.RaftNode, error) { return raftGroups(s.ns) }

func (s *Server) ConnectAsSystem() (*nats.Conn, error) { return s.connectAsSystem() }

func Private[T any](owner any, name string) (*T, error) { return private[T](owner, name) }
