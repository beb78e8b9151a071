package node

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/internal/fleet/certs"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/fleet/witness"
	"github.com/seat-tenure/tenure/internal/history/archive/archiver"
	"github.com/seat-tenure/tenure/internal/job/gitmirror"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
	"github.com/seat-tenure/tenure/internal/lib/watchdog"
	"github.com/seat-tenure/tenure/internal/node/metrics"
)

// Given is what a node is assembled from. open takes it from the machine; package nodetest has the
// same in memory.
type Given struct {
	Config  nodeconfig.Config
	Company *roster.Document                   // nil: the company that the log has
	Mint    func() (events.Incarnation, error) // names a new run of this node

	Log      *slog.Logger
	Now      clock.Source
	Store    broker.Store
	Wakes    broker.Store      // Store over a connection of its own, see broker.Mailboxes; nil: Store
	Bus      broker.BusCarrier // carries operators' commands
	Views    *badgerstore.Store
	Watchdog *watchdog.Dog // nil: nothing is watched

	// StoreStopped says whether the server that this node carries refuses writes until it is
	// restarted; nil: the node carries none.
	StoreStopped func() bool

	DataDir string              // the data directory's id
	Started *subprocess.Started // nil: turns start no programs
	API     *API                // nil when the node has no role "api"
	Metrics *metrics.Set        // nil: nothing is measured

	Hooks             net.Listener      // for webhooks and Slack's events; nil: none
	SlackTransport    http.RoundTripper // nil: the network
	CallbackTransport http.RoundTripper // nil: the network
	// ServiceDial connects to the services that run agents; nil: the network.
	ServiceDial func(ctx context.Context, network, addr string) (net.Conn, error)
	// EmailDial connects to IMAP and SMTP servers; nil: the network.
	EmailDial func(ctx context.Context, network, addr string) (net.Conn, error)

	Gateway  *gateway.Gateway // gives agents such as Claude Code their tools; nil: they cannot run
	SeatsDir string           // where each of these agents has a folder

	Embeddings *llm.Embeddings // says what memories mean; nil: their words alone count
	Chat       *llm.Chat       // holds seats and looks back at turns; nil: there is no language model

	Secrets secret.Vault // of the seats' programs

	Sandboxes      sandbox.Provider  // replaces all providers in tests
	SandboxMachine sandbox.Machine   // replaces only this node's own sandboxes
	Git            gitmirror.Git     // replaces the git of seats with a repository in tests
	ForgeTransport http.RoundTripper // reaches the APIs of their forges; nil for the default

	Archive archiver.Target // zero: this node does not write the archive

	// OpenEstate opens the rows of this node's copy of the estate; nil: they are kept in memory.
	OpenEstate func(context.Context) (estate.Disk, error)
	dialFiles  func(context.Context) (broker.Store, error)

	// AcceptRevision, unless nil, may make a revision of the company fail to apply.
	AcceptRevision func(revision uint64) error
	// Integrate runs a pass of an integration; nil: the program that the company names.
	Integrate func(ctx context.Context, kind string, revision, epoch uint64) ([]events.PassFinding, error)

	Parts  []component.Part                 // what each seat has besides its inbox
	Runner func(company.Role) runner.Runner // runs a seat's turns; nil: the programs that the company names
	Prune  time.Duration                    // between two prunings of renewals; 0: retention.tick
	Tools  []tool.Tool                      // that every agent has besides the built-in ones

	// PartsUpAsleep says that Parts need no cursors, and so may be up while their seat sleeps. Otherwise a node with Parts
	// lets no seat sleep.
	PartsUpAsleep bool

	// LockDigest identifies the data directory's lock, "" if nothing does. Predecessors are the dead processes that
	// held that lock, and whose leases may be taken at once.
	LockDigest   string
	Predecessors []events.Incarnation
	// CrashLoop is as in seat.Config.
	CrashLoop bool
	// WitnessDigest is the digest of the secret of this process's witness; "" if it has none.
	WitnessDigest string

	server        *server.Server    // nil on an external broker
	jetStream     *broker.JetStream // Store, unless that is in memory
	witness       *witness.Witness  // nil for none
	witnessLost   bool              // it should have one, which has not started
	certificates  certs.Set
	tracer        tracing.Tracer
	spoolDir      string // for backups
	usageSnapshot string // a file; "" for none

	conversationFiles string // a directory; "" keeps them in memory

	getenv         func(name string) string // for the built-in providers; nil: the environment of this process
	modelTransport http.RoundTripper        // to providers; nil: the network
}

// withDefaults fills in what programs that build a Given by hand may leave out.
func (g Given) withDefaults() Given {
	cfg, defaults := &g.Config, nodeconfig.Default()
	cfg.Estate, cfg.Retention = cmp.Or(cfg.Estate, defaults.Estate), cmp.Or(cfg.Retention, defaults.Retention)
	cfg.Embeddings.Tick = cmp.Or(cfg.Embeddings.Tick, defaults.Embeddings.Tick)
	if g.getenv == nil {
		g.getenv = os.Getenv
	}
	if g.Started == nil {
		g.Started = &subprocess.Started{}
	}
	return g
}

// API is where a node serves its API, and for whom.
type API struct {
	Listener net.Listener
	TLS      bool
	Tokens   func() *graph.Tokens // those that are valid now
	Log      broker.Store         // the node's log, over a connection of its own

	ClientSecret    func() string     // of api.oidc; nil: people cannot sign in
	IssuerTransport http.RoundTripper // nil: the network
}

// URL is the API's address, "" for a nil API.
func (a *API) URL() string {
	if a == nil {
		return ""
	}
	host := a.Listener.Addr().String()
	if strings.HasPrefix(host, "[::]:") {
		host = "127.0.0.1" + strings.TrimPrefix(host, "[::]")
	}
	if a.TLS {
		return "https://" + host
	}
	return "http://" + host
}

// mintIncarnation names this run of this process (L1).
func mintIncarnation(nodeID string) (events.Incarnation, error) {
	var b [4]byte
	_, _ = rand.Read(b[:]) // never fails, by its documentation
	i := events.Incarnation(nodeID + ":" + hex.EncodeToString(b[:]))
	return i, i.Valid()
}
