package server

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"golang.org/x/time/rate"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/damage"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
)

// Limits of the embedded server.
const (
	serverReady = 20 * time.Second
	readyPoll   = 100 * time.Millisecond
	// askAgain is the pause before a question to the other servers is repeated.
	askAgain = 250 * time.Millisecond
	// 50 batches open at once would block every further batch of a stream for
	// 10 s (docs/design/event-log.md): allow more, and give up abandoned ones sooner.
	maxOpenBatches    = 1000
	maxOpenBatchesAll = 5000
	batchTimeout      = 2 * time.Second
	// maxQueued is how many writes to one stream wait at the server. Each mail is flushed
	// on its own, some 1,000 a second: with the server's default of 100,000 a stranger's
	// burst of seconds held up all mail for minutes. What is more is refused at once.
	maxQueued = 4000
	// A server of the cluster that is down is tried again each second, over several
	// connections; even at the debug level once in so many attempts is enough.
	reportRoutes = 600
)

// clientUser is anybody on the listener for clients: it may send mail.
const clientUser = "client"

// Config describes an embedded server.
type Config struct {
	// Name is the server's raft identity and must stay the same for ever: servers
	// restarted under new names never find a leader again.
	Name     string
	StoreDir string // locked by the caller, see broker.LockDir
	// Prefix is the fleet's; it bounds what clients of Listen may publish.
	Prefix string
	// Listen is host:port for clients, "" for none. Anybody there may send mail
	// and nothing else; user "node" with Secret may do everything.
	Listen string
	Secret string // "" for a random one that only this process knows
	// Certificates encrypt both listeners, unless they are the zero value. Servers of a
	// cluster show them to each other; clients need none.
	Certificates broker.Certificates
	// Loaded, unless nil, is what Certificates.Load has returned. The files are then not read anew.
	Loaded *tls.Config `json:"-"`
	// Cluster is nil for a single server.
	Cluster *ClusterConfig
	Log     *slog.Logger
	// NoSync leaves it to the caller to flush the store's files after Shutdown. It is for bulk loads.
	NoSync bool
	// RequireSecret closes Listen to anonymous senders of mail.
	RequireSecret bool
	// AcceptDamage lets the server give up the damaged records that Start has reported under one of these ids. Commas part
	// them, so that all servers can have the same settings.
	AcceptDamage string
	// MaxStore is how many bytes the log may take; 0 for three quarters of what is free at the start.
	MaxStore int64
}

// ClusterConfig makes a server one of 3 or 5. A user and a password in the
// routes' URLs are asked for on this server's own listener too.
type ClusterConfig struct {
	Name   string
	Listen string   // host:port for the other servers
	Routes []string // nats-route://host:port of all, itself may be among them
	// Join is how the server enters the cluster if its store is empty. Except for JoinAtOnce, Routes must name all servers.
	Join JoinPolicy
	// During a rotation, one of these is accepted wherever the cluster's secret is. The server never sends it.
	NextSecret, OldSecret string
	// Admit, unless nil, is called before a server with an empty store becomes a new voter of a running fleet. It owns the
	// connection, which reaches the fleet's streams. If it fails, so does Start. JoinAtOnce leaves it out.
	Admit func(context.Context, *broker.Conn) error `json:"-"`
}

// Server is a NATS server in this process. It flushes every acknowledged write
// (SyncAlways): by default two minutes of them are lost with the power.
type Server struct {
	ns     *natsserver.Server
	log    *serverLog
	secret string
	scheme string // of clients' URLs

	systemSecret string // "" for a single server
	servers      int    // that its routes name; 1 for a single server

	cluster  *ClusterConfig // nil for a single server
	replicas atomic.Int64   // of its streams, as last seen; see size

	store   damage.Store
	sealing func() // at the first Shutdown; nil unless the server has started with a store that it flushes

	stopElector func()                      // nil for a single server and a scout
	mayCampaign atomic.Pointer[func() bool] // see AllowCampaigns

	panel     *panel
	condemned sync.Once
	retired   chan struct{} // see AwaitDamage
	noting    sync.Mutex    // held while the roll or the shared findings are written

	inspecting     sync.Mutex // guards inspectedUntil
	inspectedUntil time.Time  // up to then, the last scan of inspectSelf serves audits
}

// Start starts a server and waits until it takes connections. It does not
// wait for a cluster to elect leaders: broker.Open does. With an empty store it may first wait for
// other servers, see JoinPolicy. A damaged store is emptied once they have all of it; see ErrDamaged.
func Start(ctx context.Context, cfg Config) (*Server, error) {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if _, err := cfg.options(); err != nil {
		return nil, err
	}

	if readRoll(cfg.StoreDir)[broker.ServerID(cfg.Name)].Removed {
		return nil, errRemoved
	}
	member, err := cfg.claimStore()
	if err == nil && !member && cfg.Cluster != nil && cfg.Cluster.Join != JoinAtOnce {
		err = cfg.awaitJoin(ctx)
	}
	if err == nil && cfg.Cluster != nil {
		err = cfg.enroll(member)
	}
	if err != nil {
		return nil, err
	}

	crashed, err := cfg.checkStore(ctx)
	if err != nil {
		return nil, err
	}
	if err := removeTemporaryBlocks(cfg.StoreDir); err != nil {
		return nil, err
	}

	s, err := cfg.start(ctx, false)
	if err != nil {
		return nil, err
	}
	s.panel.change(func() { s.panel.own.Crashed = crashed })
	if !cfg.NoSync {
		s.sealing = sync.OnceFunc(func() { s.seal(context.WithoutCancel(ctx)) })
	}

	return s, nil
}

// start starts the server. A scout has routes to the others, but neither a store nor a vote.
func (c Config) start(ctx context.Context, scout bool) (*Server, error) {
	opts, err := c.options()
	if err != nil {
		return nil, err
	}
	if scout {
		opts.Tags.Add(tagJoining)
	}
	var systemSecret string
	if c.Cluster != nil {
		if systemSecret, err = addSystemUser(opts); err != nil {
			return nil, err
		}
	}
	ns, err := c.newServer(opts)
	if err != nil {
		return nil, fmt.Errorf("start the embedded broker: %w", err)
	}
	// Only now, so that a scout still announces JetStream: servers without a leader would take one that does not for
	// a permanent non-voter, and lower their quorum.
	opts.JetStream = !scout
	log := &serverLog{log: c.Log, failed: make(chan struct{}), conns: rate.NewLimiter(connLines, connLinesAtOnce)}
	ns.SetLoggerV2(log, false, false, false)
	s := &Server{ns: ns, log: log, secret: opts.Users[0].Password, scheme: "nats://", systemSecret: systemSecret, servers: 1}
	if c.Cluster != nil {
		s.cluster = c.Cluster
		s.servers = max(2, len(c.Cluster.Routes))
	}
	s.store = damage.Store(c.StoreDir)
	s.retired = make(chan struct{})
	s.panel = &panel{own: vitals.Status{Server: c.Name, Run: ns.ID(), Roll: readRoll(c.StoreDir)}, heard: vitals.Heard{}}

	if opts.TLSConfig != nil {
		s.scheme = "tls://"
	}

	ctx, cancel := context.WithTimeout(ctx, serverReady)
	defer cancel()
	ready := make(chan struct{})
	go func() {
		defer close(ready)
		ns.Start()
		for !ns.ReadyForConnections(readyPoll) && ctx.Err() == nil && log.failure() == nil {
		}
	}()
	select {
	case <-ready:
	case <-log.failed:
	case <-ctx.Done():
	}
	if err := errors.Join(log.failure(), ctx.Err()); err != nil || !ns.Running() || !scout && ns.JetStreamConfig() == nil {
		s.Shutdown()
		<-ready
		return nil, c.explain(err)
	}
	if c.Cluster == nil || scout {
		return s, nil
	}
	if s.stopElector, err = s.startElector(ctx); err != nil {
		s.Shutdown()
		return nil, c.explain(err)
	}

	return s, nil
}

// explain says in one sentence what an operator can do.
func (c Config) explain(err error) error {
	text := fmt.Sprint(err)
	if !strings.Contains(text, "address already in use") {
		return fmt.Errorf("the embedded broker did not start: %w", err)
	}
	addrs := []string{c.Listen}
	if c.Cluster != nil {
		addrs = append(addrs, c.Cluster.Listen)
	}
	return fmt.Errorf("the embedded broker cannot listen on %s: another process uses the port; stop it or choose another: %w",
		strings.Join(slices.DeleteFunc(addrs, func(a string) bool { return a == "" }), " and "), err)
}

func (c Config) options() (*natsserver.Options, error) {
	if c.Name == "" || c.StoreDir == "" || c.Prefix == "" {
		return nil, errors.New("the embedded broker needs a name, a store directory and the stream prefix")
	}
	secret := c.Secret
	if secret == "" {
		secret = rand.Text()
	}
	opts := &natsserver.Options{
		ServerName:             c.Name,
		DontListen:             c.Listen == "" && c.Cluster == nil,
		JetStream:              true,
		StoreDir:               c.StoreDir,
		JetStreamMaxStore:      c.MaxStore,
		SyncAlways:             !c.NoSync,
		NoSigs:                 true, // or it takes the node's signals
		DisableJetStreamBanner: true,
		MaxPayload:             broker.MaxMessage,
		MaxConn:                clientLimit(),
		StreamMaxBufferedMsgs:  maxQueued,
		ConnectErrorReports:    reportRoutes,
		ReconnectErrorReports:  reportRoutes,
		JetStreamLimits: natsserver.JSLimitOpts{
			MaxBatchInflightPerStream: maxOpenBatches,
			MaxBatchInflightTotal:     maxOpenBatchesAll,
			MaxBatchTimeout:           batchTimeout,
			DefaultMaxConsumers:       broker.MaxConsumers,
		},
		Users: []*natsserver.User{{Username: broker.NodeUser, Password: secret}},
	}
	switch c.Listen {
	case "":
		// A server of a cluster starts its routes only behind a client listener, and
		// without one never stops either: it gets one that needs the secret.
		opts.Host, opts.Port = "127.0.0.1", natsserver.RANDOM_PORT
	default:
		var err error
		if opts.Host, opts.Port, err = hostPort(c.Listen); err != nil {
			return nil, fmt.Errorf("stream.listen: %w", err)
		}
	}
	if c.Listen != "" && !c.RequireSecret {
		if err := letSendersIn(opts, c.Prefix); err != nil {
			return nil, err
		}
	}
	if c.Cluster != nil {
		if err := c.Cluster.apply(opts); err != nil {
			return nil, err
		}
	}
	return opts, c.encrypt(opts)
}

func (c Config) encrypt(opts *natsserver.Options) error {
	if c.Certificates == (broker.Certificates{}) {
		return nil
	}
	cfg, err := c.Certificates.Config(c.Loaded, c.Log)
	if err != nil {
		return err
	}
	if c.Listen != "" {
		opts.TLSConfig = cfg
	}
	if c.Cluster == nil {
		return nil
	}

	opts.Cluster.TLSConfig = cfg.Clone()
	opts.Cluster.TLSConfig.ClientAuth = tls.RequireAndVerifyClientCert // each server shows its certificate
	if cfg.GetCertificate == nil {
		return nil
	}
	pair, err := cfg.GetCertificate(nil)
	if err == nil {
		advertise(opts, pair.Leaf)
	}

	return err
}

// A server closes its route to one that has not answered for 3 to 4 s, just before NATS's own earliest
// election. From then on, writes to a lost leader fail at once and are sent again, instead of waiting.
const (
	routePingEvery = time.Second
	routePingsLost = 3
)

func (c *ClusterConfig) apply(opts *natsserver.Options) error {
	host, port, err := hostPort(c.Listen)
	if err != nil {
		return fmt.Errorf("stream.cluster.listen: %w", err)
	}
	if len(c.Routes) == 0 {
		return errors.New("stream.cluster.routes: name the other servers, at least one")
	}
	opts.Cluster = natsserver.ClusterOpts{Name: c.Name, Host: host, Port: port, PingInterval: routePingEvery, MaxPingsOut: routePingsLost}
	for _, route := range c.Routes {
		u, err := url.Parse(route)
		if err != nil || u.Host == "" {
			return fmt.Errorf("stream.cluster.routes: %q is not nats-route://host:port", route)
		}
		opts.Routes = append(opts.Routes, u)
		if u.User != nil {
			opts.Cluster.Username = u.User.Username()
			opts.Cluster.Password, _ = u.User.Password()
		}
	}
	return nil
}

func hostPort(addr string) (string, int, error) {
	host, p, err := net.SplitHostPort(addr)
	if err != nil {
		return "", 0, fmt.Errorf("%q is not host:port", addr)
	}
	port, err := strconv.ParseUint(p, 10, 16)
	if err != nil {
		return "", 0, fmt.Errorf("%q is not a port", p)
	}
	if port == 0 {
		return host, natsserver.RANDOM_PORT, nil
	}
	return host, int(port), nil
}

// Name is the server's stable name.
func (s *Server) Name() string { return s.ns.Name() }

// InProcess implements broker.LocalServer.
func (s *Server) InProcess() (_ nats.InProcessConnProvider, secret string) { return s.ns, s.secret }

// ClientURL is where clients connect; "" when the server does not listen.
func (s *Server) ClientURL() string {
	if addr, ok := s.ns.Addr().(*net.TCPAddr); ok {
		return s.scheme + addr.String()
	}
	return ""
}

// NodeURL is ClientURL with the secret: for other nodes of the fleet.
func (s *Server) NodeURL() string {
	return strings.Replace(s.ClientURL(), "//", "//"+broker.NodeUser+":"+s.secret+"@", 1)
}

// Shutdown stops the server and waits for it. Connections in this process are
// to be closed before. Not the lame-duck way: without a listener that does
// nothing.
func (s *Server) Shutdown() {
	if s.stopElector != nil {
		s.stopElector()
	}
	s.ns.Shutdown()
	s.ns.WaitForShutdown()
	if s.sealing != nil {
		s.sealing()
	}
}
