package broker

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/nats-io/nats.go"
	"golang.org/x/time/rate"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Limits of a connection.
const (
	dialTimeout   = 2 * time.Second
	dialRetry     = 250 * time.Millisecond
	pingEvery     = 5 * time.Second // with pingsLost: a blackholed connection is given up after 15 s
	pingsLost     = 2
	reconnectWait = 200 * time.Millisecond
	// writeFor bounds one write to the connection. While it waits for a broker that reads nothing, the
	// client answers no call, whatever its context says, and a node can neither renew nor give up a lease.
	writeFor = 5 * time.Second
	// How many lines a second the connection may log about errors, and how many at once.
	errorLines       = 0.1
	errorLinesAtOnce = 10
)

// nodeInbox is the prefix of the subjects under which nodes receive answers.
const nodeInbox = "_NODE"

// SlowConsumerDo is logged by the client and by the server, whichever notices first.
const SlowConsumerDo = "nothing, if it stops: what was lost is read again; else reduce the load of this machine, or read the log in smaller parts"

// ConnectConfig says which broker to speak to.
type ConnectConfig struct {
	Name        string      // shown by the broker, the node's id
	Server      LocalServer // an embedded server in this process; else URLs
	URLs        []string    // nats://[user:password@]host:port
	Credentials string      // path of a credentials file, "" for none
	// Prefix is the prefix of the fleet's streams. If the leader of their log does not answer, the connection moves
	// to another server. With "", it stays.
	Prefix string
	// Certificates, unless they are the zero value, make the connection encrypted
	// whatever the URLs say.
	Certificates Certificates
	// Loaded, unless nil, is what Certificates.Load has returned. The files are then not read anew.
	Loaded *tls.Config `json:"-"`
	Log    *slog.Logger

	onlyURLs bool // the addresses that servers advertise do not get the credentials
}

// Conn is one connection to a broker. It reconnects for ever and keeps no
// buffer meanwhile: what is sent while it is broken fails at once, so that
// nothing arrives late without its sender knowing (docs/design/event-log.md).
type Conn struct {
	nc     *nats.Conn
	local  LocalStore // never nil
	log    *slog.Logger
	closed chan struct{} // closed by the client when it has given up everything

	wakes     *wakes
	replies   replies
	elections elections
	suspected chan struct{}  // see suspect
	pingFor   atomic.Int64   // see Pulses.Expect; 0 for quickPingFor
	running   sync.WaitGroup // the loops of wakes, hearElections, seekLeader and leaveFrozen

	lifeline
	refused atomic.Bool // by a server, since the connection broke

	mu       sync.Mutex
	watchers map[chan struct{}]struct{} // told about each reconnect

	hedge         hedge
	leaderAnswers atomic.Uint64 // how often the leader of FLEET has told its state, to any caller
}

// Connect opens a connection, trying until ctx ends.
func Connect(ctx context.Context, cfg ConnectConfig) (*Conn, error) {
	c := &Conn{local: remoteStore{}, log: cfg.logger(), closed: make(chan struct{}), wakes: newWakes(), suspected: make(chan struct{}, 1), watchers: map[chan struct{}]struct{}{}}
	if cfg.Server != nil {
		c.local = cfg.Server
	}

	urls, opts, err := c.options(cfg)
	if err != nil {
		return nil, err
	}
	for told := false; ; told = true {
		nc, err := nats.Connect(urls, opts...)
		if err == nil {
			c.nc = nc
			c.running.Go(func() { c.wakes.run(c.closed) })
			if cfg.Server == nil && cfg.Prefix != "" {
				c.running.Go(func() { c.seekLeader(context.WithoutCancel(ctx), cfg.Prefix, cfg.logger()) })
				c.running.Go(func() { c.leaveFrozen(cfg.logger()) })
			}
			return c, nil
		}
		refused := unauthorized(err)
		if !refused && !told {
			cfg.logger().Warn("broker_unreachable", "at", where(cfg), "err", err, "do", "nothing, if the broker is starting; else correct its address or start it")
		}
		if refused || !retry.Sleep(ctx, dialRetry) {
			return nil, fmt.Errorf("connect to the broker at %s: %w: %w", where(cfg), events.ErrUnavailable, err)
		}
	}
}

func (cfg ConnectConfig) logger() *slog.Logger {
	if cfg.Log == nil {
		return slog.New(slog.DiscardHandler)
	}
	return cfg.Log
}

func where(cfg ConnectConfig) string {
	if cfg.Server != nil {
		return "this process"
	}
	shown := make([]string, len(cfg.URLs))
	for i, url := range cfg.URLs {
		if scheme, host, ok := strings.Cut(url, "//"); ok {
			shown[i] = scheme + "//" + host[strings.LastIndex(host, "@")+1:] // no password in a log
		}
	}
	return strings.Join(shown, ", ")
}

func (c *Conn) options(cfg ConnectConfig) (string, []nats.Option, error) {
	log := cfg.logger()
	lines := rate.NewLimiter(errorLines, errorLinesAtOnce)
	opts := []nats.Option{
		nats.Name(cfg.Name),
		nats.Timeout(dialTimeout),
		nats.MaxReconnects(-1), // the default gives up, and the connection is closed for ever
		nats.ReconnectBufSize(-1),
		nats.IgnoreAuthErrorAbort(), // else two refusals in a row close it for ever too
		nats.CustomReconnectDelay(c.pause),
		// Where senders of mail may subscribe to _INBOX.>, answers to nodes are not
		// theirs to read.
		nats.CustomInboxPrefix(nodeInbox),
		nats.PingInterval(pingEvery),
		nats.MaxPingsOutstanding(pingsLost),
		nats.FlusherTimeout(writeFor), // the default is a minute
		nats.ReconnectOnFlusherError(),
		// A refused permission is told here only; the request itself times out.
		nats.ErrorHandler(func(_ *nats.Conn, sub *nats.Subscription, err error) {
			subject := ""
			if sub != nil {
				subject = sub.Subject
			}
			if errors.Is(err, nats.ErrSlowConsumer) {
				log.Warn("broker_slow_consumer", "subject", subject, "err", err, "do", SlowConsumerDo)
				return
			}
			if unauthorized(err) {
				if !c.refused.Swap(true) {
					log.Error("broker_refused", "err", err, "do", refusedDo)
				}
				return
			}
			if !expired(err) && lines.Allow() {
				log.Warn("broker_error", "subject", subject, "err", err)
			}
		}),
		nats.DisconnectErrHandler(func(nc *nats.Conn, err error) {
			c.broke()
			if !nc.IsClosed() {
				log.Warn("broker_disconnected", "err", err)
			}
		}),
		nats.ReconnectHandler(func(nc *nats.Conn) {
			log.Info("broker_reconnected", "server", nc.ConnectedServerName())
			c.refused.Store(false)
			c.hedge.reset()
			c.reconnected()
			c.wakes.missed()
		}),
		nats.ClosedHandler(func(*nats.Conn) { close(c.closed) }),
	}
	if cfg.onlyURLs {
		opts = append(opts, nats.IgnoreDiscoveredServers())
	}
	if cfg.Credentials != "" {
		opts = append(opts, nats.UserCredentials(cfg.Credentials))
	}
	if cfg.Server != nil {
		server, secret := cfg.Server.InProcess()
		opts = append(opts, nats.InProcessServer(server), nats.UserInfo(NodeUser, secret))
		return "", opts, nil
	}
	if cfg.Certificates != (Certificates{}) {
		secure, err := cfg.Certificates.Config(cfg.Loaded, log)
		if err != nil {
			return "", nil, err
		}
		opts = append(opts, nats.Secure(secure))
	}
	return strings.Join(cfg.URLs, ","), opts, nil
}

// Connected says whether there is a connection to the broker at this moment.
func (c *Conn) Connected() bool { return c.nc.IsConnected() }

// forbidden says whether the broker's last word was that this user may not do something.
// The request itself got no answer. A node can do without hearing of elections.
func (c *Conn) forbidden() bool {
	err := c.nc.LastError()

	return errors.Is(err, nats.ErrPermissionViolation) && !strings.Contains(err.Error(), electedSubject)
}

// Close ends the connection and waits until the client has let go of it.
func (c *Conn) Close() {
	c.nc.Close()
	<-c.closed
	c.running.Wait()
	c.broke()
}

// watch returns a channel that gets a value after each reconnect, until
// unwatch: what was on the way while the connection broke is lost.
func (c *Conn) watch() chan struct{} {
	ch := make(chan struct{}, 1)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.watchers[ch] = struct{}{}
	return ch
}

func (c *Conn) unwatch(ch chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.watchers, ch)
}

func (c *Conn) reconnected() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for ch := range c.watchers {
		select {
		case ch <- struct{}{}:
		default:
		}
	}
}
