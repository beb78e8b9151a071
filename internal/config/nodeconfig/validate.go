package nodeconfig

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// Bounds of the timings and limits, and why.
const (
	MinTTLSeconds           = 3    // the heartbeat is a third of it, the clock bound 250 ms
	MinReplicatedTTLSeconds = 15   // a replicated stream takes 4 to 7 s to fail over
	maxTTLSeconds           = 3600 // a dead node's seats are dark for so long
	minSweepInterval        = 100 * time.Millisecond
	maxSweepInterval        = 5 * time.Minute
	maxPerSweep             = 10_000
	minMailboxTick          = 100 * time.Millisecond
	maxMailboxGrace         = 365 * 24 * time.Hour
	maxVectorWidth          = 4096 // the broker takes no larger packs of vectors
)

// check gathers problems. A value that could not be read (bad) has its
// problem already: checks that rest on it stay silent.
type check struct {
	c        Config
	sources  Sources
	bad      map[string]bool
	problems strictyaml.Problems
}

// validate says what is wrong with the values, each by itself and together,
// with where each came from.
func validate(c Config, sources Sources, bad map[string]bool) strictyaml.Problems {
	k := &check{c: c, sources: sources, bad: bad}
	k.node()
	k.stream()
	k.streamTLS()
	if c.Clustered() {
		k.cluster()
	}
	k.coordination()
	k.seat()
	k.mailbox()
	k.estate()
	k.api()
	k.triggers()
	k.embeddings()
	k.tracing()
	k.oidc()
	k.endpoint("chat", k.c.Chat, "https://models.example.com/v1/chat/completions")
	if k.c.Secrets.Dir != "" && len(k.c.Secrets.Command) > 0 {
		k.refuse("secrets.command", "cannot be set together with secrets.dir", "keep one of them", "secrets.dir")
	}

	k.stores()
	k.logging()
	k.ports()
	k.encryption()
	return k.problems
}

// refuse reports a problem on path, unless path or one of the other values it
// rests on was never read.
func (k *check) refuse(path, message, fix string, restsOn ...string) {
	if k.bad[path] || slices.ContainsFunc(restsOn, func(p string) bool { return k.bad[p] }) {
		return
	}
	from := k.sources[path]
	k.problems = append(k.problems, strictyaml.Problem{
		Source: from.name, Path: path, Line: from.line, Column: from.column, Message: message, Fix: fix,
	})
}

func (k *check) oneOf(path, value string, known ...string) {
	if slices.Contains(known, value) {
		return
	}
	fix := "write " + strings.Join(known, " or ")
	if near := strictyaml.Nearest(value, known, 1); len(near) == 1 {
		fix = "write " + near[0]
	}
	k.refuse(path, strictyaml.Quote(value)+" is not one of "+strings.Join(known, ", "), fix)
}

func (k *check) between(path string, value, low, high int) {
	if value < low || value > high {
		k.refuse(path, fmt.Sprintf("%d is outside %d to %d", value, low, high), fmt.Sprintf("write a number from %d to %d", low, high))
	}
}

func (k *check) token(path, value, example string) {
	if events.ValidHandle(value) != nil {
		k.refuse(path, strictyaml.Quote(value)+" is not "+company.TokenRule, "write one such as "+example)
	}
}

func (k *check) node() {
	k.token("node.id", k.c.Node.ID, "node-1")
	for _, key := range slices.Sorted(maps.Keys(k.c.Node.Labels)) {
		value := k.c.Node.Labels[key]
		if !company.ValidLabel(key) || !company.ValidLabel(value) {
			k.refuse("node.labels", strictyaml.Quote(key+": "+value)+" is not a label: key and value are each "+company.LabelRule, "write one such as zone: eu-west")
		}
	}
	roles := k.c.Node.Roles
	if len(roles) == 0 {
		k.refuse("node.roles", "names no role, so the node would do nothing", "write some of "+strings.Join(Roles, ", "))
	}
	for i, role := range roles {
		k.oneOf("node.roles", role, Roles...)
		if slices.Contains(roles[:i], role) {
			k.refuse("node.roles", strictyaml.Quote(role)+" is listed twice", "write it once")
		}
	}
	if k.c.DataDir == "" {
		k.refuse("data_dir", "is empty", "write a folder such as ./data")
	}
}

func (k *check) coordination() {
	co := k.c.Coordination
	k.oneOf("coordination.type", co.Type, CoordinationLocal, CoordinationEmbeddedKV)
	// N1: local leases never leave the process, so each node of a fleet would
	// own the whole company.
	if co.Type == CoordinationLocal {
		const fix = "write embedded-kv, so that leases ride the stream all nodes share"
		switch {
		case k.c.Clustered():
			k.refuse("coordination.type", "local beside a clustered embedded stream: every node would believe that it owns the whole company", fix, "stream.type")
		case k.c.Stream.Type == StreamExternal:
			k.refuse("coordination.type", "local beside an external stream: every node would believe that it owns the whole company", fix, "stream.type")
		}
	}
	const path = "coordination.lease_ttl_seconds"
	switch ttl := co.LeaseTTLSeconds; {
	case ttl < MinTTLSeconds:
		k.refuse(path, fmt.Sprintf("%d seconds is too short to renew three times", ttl), fmt.Sprintf("write 45, or at least %d", MinTTLSeconds))
	case ttl > maxTTLSeconds:
		k.refuse(path, fmt.Sprintf("%d seconds: a dead node's seats would wait for all of it", ttl), fmt.Sprintf("write 45, or at most %d", maxTTLSeconds))
	case ttl < MinReplicatedTTLSeconds && k.c.Stream.Replicas > 1:
		k.refuse(path, fmt.Sprintf("%d seconds on a stream with %d replicas, which takes 4 to 7 s to fail over: healthy nodes would lose their seats", ttl, k.c.Stream.Replicas),
			fmt.Sprintf("write 45, or at least %d", MinReplicatedTTLSeconds), "stream.replicas")
	}
}

// mailbox bounds what is deleted, and when. Every mistake in here costs mail.
func (k *check) mailbox() {
	for _, d := range []struct {
		path      string
		value     time.Duration
		low, high time.Duration
		fix       string
	}{
		{"mailbox.grace", k.c.Mailbox.Grace, time.Second, maxMailboxGrace, "write 24h"},
		{"mailbox.ask_timeout", k.c.Mailbox.AskTimeout, time.Second, maxMailboxGrace, "write 24h"},
		{"mailbox.tick", k.c.Mailbox.Tick, minMailboxTick, time.Hour, "write 15m"},
		{"mailbox.retire_budget", k.c.Mailbox.RetireBudget, 100 * time.Millisecond, 10 * time.Minute, "write 30s"},
		{"mailbox.resume_after", k.c.Mailbox.ResumeAfter, time.Second, 24 * time.Hour, "write 15m"},
	} {
		if d.value < d.low || d.value > d.high {
			k.refuse(d.path, fmt.Sprintf("%s is outside %s to %s", strictyaml.ShortDuration(d.value), strictyaml.ShortDuration(d.low), strictyaml.ShortDuration(d.high)), d.fix)
		}
	}
	if m := k.c.Mailbox; m.ResumeAfter < m.RetireBudget {
		k.refuse("mailbox.resume_after", fmt.Sprintf("%s is less than the budget of %s, in which a retirement may still be at work",
			strictyaml.ShortDuration(m.ResumeAfter), strictyaml.ShortDuration(m.RetireBudget)), "write 15m", "mailbox.retire_budget")
	}
}

const (
	maxExtraPrograms = 100_000
	maxSandboxes     = 1000
)

func (k *check) countOrAuto(path string, value OrAuto, limit int) {
	if count, set := value.Int(); set {
		k.between(path, count, 0, limit)
	} else if value != "" {
		k.refuse(path, strictyaml.Quote(string(value))+" is not a whole number", "write digits alone, or remove the key")
	}
}

func (k *check) seat() {
	k.oneOf("seat.limits", k.c.Seat.Limits, "adaptive", "fixed")
	k.between("seat.claim_limit_per_sweep", k.c.Seat.ClaimLimitPerSweep, 1, maxPerSweep)
	k.between("seat.release_limit_per_sweep", k.c.Seat.ReleaseLimitPerSweep, 1, maxPerSweep)
	k.countOrAuto("seat.extra_programs", k.c.Seat.ExtraPrograms, maxExtraPrograms)
	k.countOrAuto("seat.sandboxes", k.c.Seat.Sandboxes, maxSandboxes)
	if d := k.c.Seat.SweepInterval; d < minSweepInterval || d > maxSweepInterval {
		k.refuse("seat.sweep_interval", fmt.Sprintf("%s is outside %s to %s", strictyaml.ShortDuration(d), strictyaml.ShortDuration(minSweepInterval), strictyaml.ShortDuration(maxSweepInterval)), "write 5s")
	}
}

func (k *check) api() {
	api := k.c.API
	k.keyPair("api.tls", api.TLS.Cert, api.TLS.Key)
	k.hosts()
	if !slices.Contains(k.c.Node.Roles, "api") {
		return // it listens nowhere
	}
	k.listen("api.listen", api.Listen)
	if BeyondLoopback(api.Listen) && api.Tokens == "" {
		k.refuse("api.tokens", "is missing while api.listen is "+api.Listen+": anyone who reaches it could move and stop seats",
			"write a file with tokens, or listen on 127.0.0.1", "api.listen", "node.roles")
	}
}

func (k *check) embeddings() {
	e := k.c.Embeddings
	const url = "https://models.example.com/v1/embeddings"
	switch {
	case e.URL == "" && e.Width != 0:
		k.withoutURL("embeddings", url)
	case k.endpoint("embeddings", e.EndpointSection, url) && (e.Width < 1 || e.Width > maxVectorWidth):
		k.refuse("embeddings.width", fmt.Sprintf("%d is outside 1 to %d", e.Width, maxVectorWidth), "write how many numbers a vector of the model has, such as 1536", "embeddings.url")
	}
}

// endpoint checks a section, and that nothing is set for an endpoint that is not there. like is an example
// of its URL.
func (k *check) endpoint(section string, e EndpointSection, like string) (there bool) {
	path := section + ".url"
	if e.URL == "" {
		if e.Model != "" || e.KeyFile != "" {
			k.withoutURL(section, like)
		}
		return false
	}
	u, err := url.Parse(e.URL)
	switch {
	case err != nil || u.Hostname() == "" || u.Scheme != "http" && u.Scheme != "https":
		k.refuse(path, strictyaml.Quote(redact(e.URL))+" is not the URL of an endpoint", "write the whole URL, such as "+like)
	case u.User != nil:
		k.refuse(path, "has a user or a password, which logs would show", "write the key into a file, and name that in "+section+".key_file")
	}
	if e.Model == "" {
		k.refuse(section+".model", "is missing beside "+path, "write the name by which the endpoint knows the model", path)
	}
	return true
}

func (k *check) withoutURL(section, like string) {
	k.refuse(section+".url", "is missing beside the other keys of "+section, "write the whole URL, such as "+like+", or remove the section")
}

func (k *check) logging() {
	k.oneOf("logging.level", k.c.Logging.Level, "debug", "info", "warn", "error")
	k.oneOf("logging.format", k.c.Logging.Format, "text", "json")
	if !k.c.Logging.Stderr && k.c.Logging.File == "" {
		k.refuse("logging.stderr", "false without logging.file: no log would be written at all", "write logging.file, or true", "logging.file")
	}
}
