package nodeconfig

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/units"
)

// field is one value that can be set: in the node file under its path, in
// the environment under EnvName(path), by the flag FlagName(path).
type field struct {
	path   string
	at     func(*Config) any // a pointer to the value
	usage  string
	secret bool // holds a password, or URLs that may carry one
}

// everyField is every value there is, in the node file's order. File,
// environment, flags and print all go by this one table.
var everyField = []field{
	{path: "node.id", at: func(c *Config) any { return &c.Node.ID }, usage: "stable id of this node"},
	{path: "node.labels", at: func(c *Config) any { return &c.Node.Labels }, usage: "labels that placements select by: zone=a,rack=r1"},
	{path: "node.roles", at: func(c *Config) any { return &c.Node.Roles }, usage: "what the node does: seats,api,workers,data"},
	{path: "data_dir", at: func(c *Config) any { return &c.DataDir }, usage: "folder of this node's data"},
	{path: "plaintext", at: func(c *Config) any { return &c.Plaintext }, usage: "listen beyond loopback without TLS; only for a network that encrypts"},
	{path: "company.keep_applied", at: func(c *Config) any { return &c.Company.KeepApplied }, usage: "do not apply the file of --company if it lacks changes that somebody has applied"},
	{path: "stream.type", at: func(c *Config) any { return &c.Stream.Type }, usage: "embedded or external"},
	{path: "stream.prefix", at: func(c *Config) any { return &c.Stream.Prefix }, usage: "first token of every subject"},
	{path: "stream.listen", at: func(c *Config) any { return &c.Stream.Listen }, usage: "host:port of the embedded server, for clients; empty for none"},
	{path: "stream.require_secret", at: func(c *Config) any { return &c.Stream.RequireSecret }, usage: "refuse clients without the cluster's secret, who could otherwise send mail"},
	{path: "stream.accept_damage", at: func(c *Config) any { return &c.Stream.AcceptDamage }, usage: "give up the damaged records that this node's server has reported under this id, or one of several with commas"},
	{path: "stream.replicas", at: func(c *Config) any { return &c.Stream.Replicas }, usage: "copies of each stream: 1, 3 or 5"},
	{path: "stream.cluster.name", at: func(c *Config) any { return &c.Stream.Cluster.Name }, usage: "name of the embedded cluster"},
	{path: "stream.cluster.listen", at: func(c *Config) any { return &c.Stream.Cluster.Listen }, usage: "host:port for the cluster's other servers"},
	{path: "stream.cluster.routes", at: func(c *Config) any { return &c.Stream.Cluster.Routes }, usage: "every server of the cluster, 3 or 5, this one too", secret: true},
	{path: "stream.cluster.next_secret", at: func(c *Config) any { return &c.Stream.Cluster.NextSecret }, usage: "a secret to accept before the routes have it, during a rotation", secret: true},
	{path: "stream.cluster.old_secret", at: func(c *Config) any { return &c.Stream.Cluster.OldSecret }, usage: "a secret to accept after the routes had it, during a rotation", secret: true},
	{path: "stream.cluster.leaders", at: func(c *Config) any { return &c.Stream.Cluster.Leaders }, usage: "gather moves the streams' leaders to one server, elected leaves them where they are"},
	{path: "stream.urls", at: func(c *Config) any { return &c.Stream.URLs }, usage: "URLs of an external server", secret: true},
	{path: "stream.credentials", at: func(c *Config) any { return &c.Stream.Credentials }, usage: "credentials file for an external server"},
	{path: "stream.tls.cert", at: func(c *Config) any { return &c.Stream.TLS.Cert }, usage: "certificate file for the log's servers and clients"},
	{path: "stream.tls.key", at: func(c *Config) any { return &c.Stream.TLS.Key }, usage: "key file of that certificate"},
	{path: "stream.tls.ca", at: func(c *Config) any { return &c.Stream.TLS.CA }, usage: "file of the authority that signed the others' certificates"},
	{path: "coordination.type", at: func(c *Config) any { return &c.Coordination.Type }, usage: "local (one node) or embedded-kv (a fleet)"},
	{path: "coordination.lease_ttl_seconds", at: func(c *Config) any { return &c.Coordination.LeaseTTLSeconds }, usage: "seconds a lease lives without a renewal"},
	{path: "seat.limits", at: func(c *Config) any { return &c.Seat.Limits }, usage: "adaptive treats the limits per sweep as minimums, fixed as exact"},
	{path: "seat.sweep_interval", at: func(c *Config) any { return &c.Seat.SweepInterval }, usage: "time between two placement passes"},
	{path: "seat.claim_limit_per_sweep", at: func(c *Config) any { return &c.Seat.ClaimLimitPerSweep }, usage: "seats one pass may claim"},
	{path: "seat.release_limit_per_sweep", at: func(c *Config) any { return &c.Seat.ReleaseLimitPerSweep }, usage: "seats one pass may release"},
	{path: "seat.extra_programs", at: func(c *Config) any { return &c.Seat.ExtraPrograms }, usage: "programs that may run beyond each seat's first; if empty, one for each 128 MiB of memory"},
	{path: "seat.sandboxes", at: func(c *Config) any { return &c.Seat.Sandboxes }, usage: "slots for placed sandboxes; if empty, one for each 2 GiB of memory, and at least one"},
	{path: "mailbox.grace", at: func(c *Config) any { return &c.Mailbox.Grace }, usage: "how long a removed seat's mailbox is kept"},
	{path: "mailbox.tick", at: func(c *Config) any { return &c.Mailbox.Tick }, usage: "time between two sweeps for removed seats"},
	{path: "mailbox.retire_budget", at: func(c *Config) any { return &c.Mailbox.RetireBudget }, usage: "time that one retirement may take"},
	{path: "mailbox.resume_after", at: func(c *Config) any { return &c.Mailbox.ResumeAfter }, usage: "age from which a stalled retirement is resumed"},
	{path: "mailbox.ask_timeout", at: func(c *Config) any { return &c.Mailbox.AskTimeout }, usage: "how long a seat's question waits for another seat before it fails"},
	{path: "estate.stall_after", at: func(c *Config) any { return &c.Estate.StallAfter }, usage: "time without progress after which a copy is out of service"},
	{path: "estate.deferral_grace", at: func(c *Config) any { return &c.Estate.DeferralGrace }, usage: "how long a copy serves while it waits at an event of a newer build"},
	{path: "estate.view_bound", at: func(c *Config) any { return &c.Estate.ViewBound }, usage: "how long a node without a sound copy keeps its seats while it cannot see the fleet"},
	{path: "estate.remind_after", at: func(c *Config) any { return &c.Estate.RemindAfter }, usage: "time after which the owner of an unchanged task in progress is reminded"},
	{path: "estate.object_grace", at: func(c *Config) any { return &c.Estate.ObjectGrace }, usage: "age from which bytes that no file names are deleted"},
	{path: "estate.collect_every", at: func(c *Config) any { return &c.Estate.CollectEvery }, usage: "time between two passes of the object collector"},
	{path: "retention.tick", at: func(c *Config) any { return &c.Retention.Tick }, usage: "time between two passes that purge history"},
	{path: "retention.tombstones", at: func(c *Config) any { return &c.Retention.Tombstones }, usage: "how long deleted records stay in the log"},
	{path: "api.listen", at: func(c *Config) any { return &c.API.Listen }, usage: "host:port of the API"},
	{path: "api.hosts", at: func(c *Config) any { return &c.APIHosts }, usage: "names under which a proxy on this machine serves the API, beside the host of company.url"},
	{path: "api.tokens", at: func(c *Config) any { return &c.API.Tokens }, usage: "file of the API's tokens"},
	{path: "api.tls.cert", at: func(c *Config) any { return &c.API.TLS.Cert }, usage: "certificate file of the API"},
	{path: "api.tls.key", at: func(c *Config) any { return &c.API.TLS.Key }, usage: "key file of the API"},
	{path: "api.oidc.issuer", at: func(c *Config) any { return &c.API.OIDC.Issuer }, usage: "URL of an OpenID Connect provider through which people sign in; empty for none"},
	{path: "api.oidc.client_id", at: func(c *Config) any { return &c.API.OIDC.ClientID }, usage: "the console's client id at that provider"},
	{path: "api.oidc.client_secret_file", at: func(c *Config) any { return &c.API.OIDC.ClientSecretFile }, usage: "file with that client's secret"},
	{path: "api.oidc.trust_email", at: func(c *Config) any { return &c.API.OIDC.TrustEmail }, usage: "accept unverified addresses of the provider's own accounts; only if people cannot choose their address there"},
	{path: "hooks.listen", at: func(c *Config) any { return &c.Hooks.Listen }, usage: "host:port for webhooks, web chat and Slack's events; empty for none"},
	{path: "hooks.tls.cert", at: func(c *Config) any { return &c.Hooks.TLS.Cert }, usage: "certificate file of that listener"},
	{path: "hooks.tls.key", at: func(c *Config) any { return &c.Hooks.TLS.Key }, usage: "key file of that listener"},
	{path: "web.proxies", at: func(c *Config) any { return &c.Web.Proxies }, usage: "addresses or networks of proxies that do TLS for the API and the hooks, and whose X-Forwarded-For is trusted"},
	{path: "slack.url", at: func(c *Config) any { return &c.Slack.URL }, usage: "base address of Slack's Web API; empty for Slack's own"},
	{path: "embeddings.url", at: func(c *Config) any { return &c.Embeddings.URL }, usage: "URL of an embeddings endpoint, for searching memories; empty for none"},
	{path: "embeddings.model", at: func(c *Config) any { return &c.Embeddings.Model }, usage: "name of the model at that endpoint"},
	{path: "embeddings.width", at: func(c *Config) any { return &c.Embeddings.Width }, usage: "numbers in each vector of the model"},
	{path: "embeddings.key_file", at: func(c *Config) any { return &c.Embeddings.KeyFile }, usage: "file of the endpoint's key"},
	{path: "embeddings.tick", at: func(c *Config) any { return &c.Embeddings.Tick }, usage: "time between two passes that embed tasks and pages"},
	{path: "chat.url", at: func(c *Config) any { return &c.Chat.URL }, usage: "URL of a language model's endpoint, for seats and their learning; empty for none"},
	{path: "chat.model", at: func(c *Config) any { return &c.Chat.Model }, usage: "name of the model at that endpoint"},
	{path: "chat.key_file", at: func(c *Config) any { return &c.Chat.KeyFile }, usage: "file of the endpoint's key"},
	{path: "secrets.dir", at: func(c *Config) any { return &c.Secrets.Dir }, usage: "folder of the seats' secrets, one file each; empty for none"},
	{path: "secrets.command", at: func(c *Config) any { return &c.Secrets.Command }, usage: "program and arguments that print the secret whose name is added"},
	{path: "confine.hide", at: func(c *Config) any { return &c.Confine.Hide }, usage: "further files and folders that programs do not see"},
	{path: "confine.read_only", at: func(c *Config) any { return &c.Confine.ReadOnly }, usage: "files and folders that they cannot change, even in their role's dir"},
	{path: "confine.show", at: func(c *Config) any { return &c.Confine.Show }, usage: "further files and folders that they can read, such as in the home folder"},
	{path: "confine.except", at: func(c *Config) any { return &c.Confine.Except }, usage: "the seats, or *, whose programs are not isolated and keep all rights of the node's user"},
	{path: "tracing.url", at: func(c *Config) any { return &c.Tracing.URL }, usage: "URL of an OTLP/HTTP endpoint for traces; empty for none"},
	{path: "tracing.headers_file", at: func(c *Config) any { return &c.Tracing.HeadersFile }, usage: "file of headers to send to it, one Name: value a line"},
	{path: "tracing.sample", at: func(c *Config) any { return &c.Tracing.Sample }, usage: "share of new traces that is recorded, from 0 to 1"},
	{path: "archive.store", at: func(c *Config) any { return &c.Archive.Store }, usage: "folder or s3://BUCKET/PREFIX for the archive; empty for none"},
	{path: "archive.key_file", at: func(c *Config) any { return &c.Archive.KeyFile }, usage: "file of the key that signs the archive"},
	{path: "archive.tick", at: func(c *Config) any { return &c.Archive.Tick }, usage: "time between two segments of the archive"},
	{path: "backup.store", at: func(c *Config) any { return &c.Backup.Store }, usage: "folder or s3://BUCKET/PREFIX for scheduled backups; empty for none"},
	{path: "backup.recipients", at: func(c *Config) any { return &c.Backup.Recipients }, usage: "public keys of age to which scheduled backups are encrypted"},
	{path: "backup.tick", at: func(c *Config) any { return &c.Backup.Tick }, usage: "time between two scheduled backups"},
	{path: "backup.keep", at: func(c *Config) any { return &c.Backup.Keep }, usage: "how many scheduled backups are kept"},
	{path: "s3.url", at: func(c *Config) any { return &c.S3.URL }, usage: "URL of the S3 server that has those buckets"},
	{path: "s3.region", at: func(c *Config) any { return &c.S3.Region }, usage: "region of the buckets"},
	{path: "s3.credentials_file", at: func(c *Config) any { return &c.S3.CredentialsFile }, usage: "file that sets AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY"},
	{path: "logging.level", at: func(c *Config) any { return &c.Logging.Level }, usage: "debug, info, warn or error"},
	{path: "logging.format", at: func(c *Config) any { return &c.Logging.Format }, usage: "text or json"},
	{path: "logging.stderr", at: func(c *Config) any { return &c.Logging.Stderr }, usage: "log to stderr"},
	{path: "logging.file", at: func(c *Config) any { return &c.Logging.File }, usage: "log to this file as well; empty for none"},
}

// Paths are those of every value, in the node file's order.
func Paths() []string {
	all := make([]string, len(everyField))
	for i, f := range everyField {
		all[i] = f.path
	}
	return all
}

// EnvName is the variable that sets path: TENURE_API__LISTEN for api.listen.
func EnvName(path string) string {
	return "TENURE_" + strings.ToUpper(strings.ReplaceAll(path, ".", "__"))
}

// FlagName is the flag that sets path, without dashes: api-listen.
func FlagName(path string) string { return dashes.Replace(path) }

// dashes is built once, because every command names each flag of a node several times.
var dashes = strings.NewReplacer(".", "-", "_", "-")

// Bounds of what one value may hold.
const (
	maxNodeLabels = 64
	maxListValues = 64
)

// setFromNode reads a value of the node file. What it cannot take is reported,
// and the value stays as it was.
func setFromNode(at any, n strictyaml.Place) bool {
	switch at := at.(type) {
	case *string:
		return keep(at)(n.Text())
	case *int:
		return keep(at)(n.Int())
	case *OrAuto:
		text, ok := n.Scalar()
		return keep(at)(OrAuto(text), ok)
	case *float64:
		return keep(at)(n.Number())
	case *bool:
		return keep(at)(n.Bool())
	case *time.Duration:
		return keep(at)(n.Duration())
	case *[]string:
		return keep(at)(n.Texts(maxListValues))
	case *map[string]string:
		keys, values, ok := n.Entries(maxNodeLabels)
		labels := make(map[string]string, len(keys))
		for i, key := range keys {
			text, good := values[i].Scalar()
			ok = ok && good
			labels[key] = text
		}
		return keep(at)(labels, ok)
	}
	panic(fmt.Sprintf("config: no way to read a %T", at))
}

func keep[T any](at *T) func(T, bool) bool {
	return func(v T, ok bool) bool {
		if ok {
			*at = v
		}
		return ok
	}
}

// setFromText reads a value of a variable or a flag. It says what is wrong and
// what to write, "" when nothing is. It shows no value: a URL may hold a
// password.
func setFromText(at any, text string) (message, fix string) {
	switch at := at.(type) {
	case *string:
		*at = text
	case *int:
		n, err := units.Count(text)
		if bad, ok := errors.AsType[*units.ParseError](err); ok {
			return strictyaml.Quote(text) + " is not a whole number", bad.Fix
		}
		*at = n
	case *OrAuto:
		*at = OrAuto(text)
	case *float64:
		n, err := strconv.ParseFloat(text, 64)
		if err != nil {
			return strictyaml.Quote(text) + " is not a number", "write one such as 0.25"
		}
		*at = n
	case *bool:
		value, ok := units.Bool(text)
		if !ok {
			return strictyaml.Quote(text) + " is not true or false", "write true or false"
		}
		*at = value
	case *time.Duration:
		d, err := units.Duration(text)
		if bad, ok := errors.AsType[*units.ParseError](err); ok {
			return strictyaml.Quote(text) + " is not a duration", bad.Fix
		}
		*at = d
	case *[]string:
		values := splitList(text)
		if len(values) > maxListValues {
			return fmt.Sprintf("has %d values, and at most %d are read", len(values), maxListValues), "shorten the list"
		}
		*at = values
	case *map[string]string:
		labels := map[string]string{}
		for _, pair := range splitList(text) {
			key, value, ok := strings.Cut(pair, "=")
			if _, twice := labels[key]; !ok || twice || len(labels) == maxNodeLabels {
				return strictyaml.Quote(pair) + " is not one more key=value", fmt.Sprintf("write zone=a,rack=r1, each key once, at most %d", maxNodeLabels)
			}
			labels[key] = value
		}
		*at = labels
	default:
		panic(fmt.Sprintf("config: no way to read a %T", at))
	}
	return "", ""
}

func splitList(text string) []string {
	if text == "" {
		return nil
	}
	parts := strings.Split(text, ",")
	for i := range parts {
		parts[i] = strings.TrimSpace(parts[i])
	}
	return parts
}
