// Package nodeconfig reads and checks the configuration of one node, from the node file,
// the environment and flags. If Load returns no error, the node can run with it. An
// error lists all problems, each with its place and what to write instead.
package nodeconfig

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/units"
)

// Config is everything that can be set for one node. Where a value comes from:
// flags win over the environment, the environment over the node file, the file
// over Default. Timings that follow from others (heartbeat, bound) are
// computed where they are used and cannot be set. Relative paths are relative
// to the working directory.
type Config struct {
	File         string // the node file; "" for none
	Node         NodeSection
	DataDir      string // LOCK, badger/ and jetstream/
	Plaintext    bool   // the network encrypts, so listeners beyond loopback need no TLS
	Company      CompanySection
	Stream       StreamSection
	Coordination CoordinationSection
	Seat         SeatSection
	Mailbox      MailboxSection
	Estate       EstateSection
	Retention    RetentionSection
	API          APISection
	APIHosts     []string // api.hosts, apart from API, which has to stay comparable
	Hooks        HooksSection
	Web          WebSection
	Slack        SlackSection
	Embeddings   EmbeddingsSection
	Chat         EndpointSection // of a language model, for seats and their learning
	Secrets      SecretsSection
	Confine      ConfineSection
	Logging      LoggingSection
	Tracing      TracingSection
	Archive      ArchiveSection
	Backup       BackupSection
	S3           S3Section
}

// NodeSection is who this node is.
type NodeSection struct {
	ID     string            // stable over restarts, a subject token (L1)
	Labels map[string]string // what placements select by (P3)
	Roles  []string          // what it does: seats, api, workers, data
}

// CompanySection says what becomes of the company file that the node is started with.
type CompanySection struct {
	KeepApplied bool // the file is not applied if it lacks changes that somebody has applied
}

// StreamSection is the log that this node uses.
type StreamSection struct {
	Type        string // embedded or external
	Prefix      string // first token of every subject
	Listen      string // host:port for clients of the embedded server; "" for none
	Replicas    int    // of each stream: 1, 3 or 5
	Cluster     ClusterSection
	URLs        []string // of an external server
	Credentials string   // file; external
	TLS         StreamTLSSection

	RequireSecret bool // Listen admits no anonymous senders of mail
	// AcceptDamage has the ids of the damage that the server may give up, with commas between them.
	AcceptDamage string
}

// ClusterSection joins three or five embedded servers into one.
type ClusterSection struct {
	Name   string
	Listen string   // host:port for the other servers
	Routes []string // every server of the cluster, this one too
	// Leaders is gather, or elected to leave them where elections put them.
	Leaders string

	// While the cluster's secret is rotated, the server accepts one of these besides the secret of its routes.
	NextSecret string // the routes will have it after the next step
	OldSecret  string // the routes had it before the last step
}

// StreamTLSSection is what this node shows to servers and clients of the log, and whose
// certificates it believes: files.
type StreamTLSSection struct{ Cert, Key, CA string }

// CoordinationSection is how leases are kept.
type CoordinationSection struct {
	Type            string // local or embedded-kv
	LeaseTTLSeconds int    // the fleet's own value wins once it has one (L7)
}

// SeatSection bounds a placement pass (P2, P4, P5), and the programs of seats.
type SeatSection struct {
	Limits               string // adaptive: the limits below are floors; fixed: they hold exactly
	SweepInterval        time.Duration
	ClaimLimitPerSweep   int
	ReleaseLimitPerSweep int
	ExtraPrograms        OrAuto // bounds the programs beyond each seat's first
	Sandboxes            OrAuto // slots for placed sandboxes
}

// OrAuto is a whole number as it was written, or "" where the node chooses.
type OrAuto string

// Int returns the number, and false if there is none.
func (o OrAuto) Int() (n int, set bool) {
	n, err := units.Count(string(o))
	return n, err == nil
}

// MailboxSection times the retirement of removed seats' mailboxes (R1, R4, R8), and questions between seats.
type MailboxSection struct {
	Grace        time.Duration // how long a seat must have been seen missing
	Tick         time.Duration // between two sweeps
	RetireBudget time.Duration // of one retirement; half the lease TTL where that is less
	ResumeAfter  time.Duration // a mark that has not moved for so long was left
	AskTimeout   time.Duration // how long a question may wait in an inbox
}

// APISection is where people and programs reach this node.
type APISection struct {
	Listen string // host:port
	Tokens string // file
	TLS    TLSSection
	OIDC   OIDCSection
}

// TLSSection serves the API over TLS: both files, or neither.
type TLSSection struct{ Cert, Key string }

// EndpointSection is an endpoint of a model. Without a URL there is none.
type EndpointSection struct {
	URL     string
	Model   string // by the name that the endpoint gives it
	KeyFile string // "" for none
}

// EmbeddingsSection is the endpoint that says what texts mean, for searching memories.
type EmbeddingsSection struct {
	EndpointSection
	Width int           // of its vectors
	Tick  time.Duration // of the duty that embeds the estate
}

// SecretsSection is where the secrets of seats are: a file for each in Dir, or what Command prints when
// a secret's name is added to it.
type SecretsSection struct {
	Dir     string
	Command []string
}

// ConfineSection adjusts the isolation of programs to a machine.
type ConfineSection struct {
	Hide     []string // beside what the node knows of
	ReadOnly []string // also in a role's dir
	Show     []string
	Except   []string // handles, or AllSeats
}

// AllSeats stands for every handle in confine.except.
const AllSeats = "*"

// LoggingSection is where the log goes.
type LoggingSection struct {
	Level  string // debug, info, warn or error
	Format string // text or json
	Stderr bool
	File   string // "" for none
}

// The words that choose a way of working.
const (
	StreamEmbedded = "embedded"
	StreamExternal = "external"

	CoordinationLocal      = "local"
	CoordinationEmbeddedKV = "embedded-kv"
)

// Roles is what a node can be asked to do.
var Roles = []string{"seats", "api", "workers", "data"}

// Default is a single node on this machine that needs no file.
func Default() Config {
	return Config{
		Node:         NodeSection{ID: "node-0", Labels: map[string]string{}, Roles: slices.Clone(Roles)},
		DataDir:      "./data",
		Company:      CompanySection{KeepApplied: true},
		Stream:       StreamSection{Type: StreamEmbedded, Prefix: "crewlet", RequireSecret: true, Replicas: 1, Cluster: ClusterSection{Leaders: "gather"}},
		Coordination: CoordinationSection{Type: CoordinationLocal, LeaseTTLSeconds: 45},
		Seat:         SeatSection{Limits: "adaptive", SweepInterval: 5 * time.Second, ClaimLimitPerSweep: 4, ReleaseLimitPerSweep: 2},
		Mailbox:      MailboxSection{Grace: 24 * time.Hour, Tick: 15 * time.Minute, RetireBudget: 30 * time.Second, ResumeAfter: 15 * time.Minute, AskTimeout: 24 * time.Hour},
		Estate:       defaultEstate,
		Retention:    RetentionSection{Tick: 15 * time.Minute, Tombstones: 3 * time.Hour},
		Embeddings:   EmbeddingsSection{Tick: time.Minute},
		API:          APISection{Listen: "127.0.0.1:8420"},
		Tracing:      TracingSection{Sample: 1},
		Archive:      ArchiveSection{Tick: time.Minute},
		Backup:       BackupSection{Tick: time.Hour, Keep: 48},
		Logging:      LoggingSection{Level: "info", Format: "text", Stderr: true},
	}
}

// TTL is the lease TTL that this node brings along.
func (c Config) TTL() time.Duration {
	return time.Duration(c.Coordination.LeaseTTLSeconds) * time.Second
}

// Clustered says that the embedded server is one of several.
func (c Config) Clustered() bool {
	k := c.Stream.Cluster
	return c.Stream.Type == StreamEmbedded && (k.Name+k.Listen+k.NextSecret+k.OldSecret != "" || len(k.Routes) > 0)
}

// lowerWords puts the values that are one of a few words into lower case.
func (c *Config) lowerWords() {
	for _, word := range []*string{&c.Stream.Type, &c.Stream.Cluster.Leaders, &c.Coordination.Type, &c.Seat.Limits, &c.Logging.Level, &c.Logging.Format} {
		*word = strings.ToLower(*word)
	}
	for i, role := range c.Node.Roles {
		c.Node.Roles[i] = strings.ToLower(role)
	}
}

// maxFile bounds the node file, in bytes.
const maxFile = 1 << 20

// Load puts the configuration together and validates it. An empty path
// means no file; env is as os.Environ gives it; flags are those that were set,
// by name without dashes (FlagName). The error is strictyaml.Problems: every
// problem of every source at once, and then the Config is not to be used.
func Load(path string, env []string, flags map[string]string) (Config, Sources, error) {
	l := &loader{config: Default(), sources: Sources{}, bad: map[string]bool{}}
	for _, f := range everyField {
		l.sources[f.path] = Source{kind: fromDefault, name: path}
	}
	if path != "" {
		l.config.File = path
		l.readFile(path)
	}
	l.readEnv(env)
	l.readFlags(flags)
	l.overrideSecretsDir()
	l.expandPaths(env)
	l.config.lowerWords()
	l.problems = append(l.problems, validate(l.config, l.sources, l.bad)...)
	if len(l.problems) == 0 {
		return l.config, l.sources, nil
	}
	slices.SortStableFunc(l.problems, func(a, b strictyaml.Problem) int {
		if placed := cmp.Compare(min(b.Line, 1), min(a.Line, 1)); placed != 0 {
			return placed // what has a line in the file first
		}
		return cmp.Or(cmp.Compare(a.Line, b.Line), cmp.Compare(a.Column, b.Column))
	})
	return Config{}, nil, l.problems
}
