// Package archtest_test holds the rules about the code as a whole: which package
// may import what (design §8), what the pure packages may not touch, and that
// docs/conformance.md and the tests agree. Every rule says why it exists, so
// that a failure here can be acted on without asking anybody.
package archtest_test

import (
	"slices"
	"strings"
	"testing"
)

const module = "github.com/seat-tenure/tenure"

// pure are the packages that decide and fold: values in, values out. Whatever
// they are fed must give the same answer on every machine and for ever, since
// who holds a seat is recomputed from the log by every reader.
var pure = []string{"internal/broker/resize", "events/noreply", "events/mailid", "internal/broker/vitals", "aggregates/mailcount", "projections/erasure", "events/requester", "internal/lib/plainjson", "internal/lib/shorten", "internal/lib/timing", "internal/mail/outcome", "aggregates/allowance", "internal/mail/explain", "aggregates/identity", "aggregates/lane", "aggregates/records", "aggregates/budget", "aggregates/job", "events/level", "events/streams", "events", "refusal", "placement", "aggregates", "sagas", "projections"}

// shell are the folders that may start goroutines and ask the clock.
var shell = []string{
	"internal/estate", "internal/broker/blob", "internal/channel/callback",
	"internal/agent/runner/service", "internal/agent/runner/session", "internal/fleet/review", "internal/fleet/alarm", "internal/job/jobinfo",
	"internal/fleet/posture", "internal/channel/integration", "internal/job/asktimeout", "internal/agent/runner/preflight", "internal/fleet/replicas", "internal/fleet/removed",
	"internal/fleet/sleep",
	"internal/fleet/upgrade", "internal/history/backup", "internal/broker/follow", "internal/history/archive", "internal/history/archive/archiver", "internal/lib/objectstore",
	"internal/job/sandbox", "internal/job/sandbox/wrapper", "internal/job/gitmirror", "internal/agent/runner/isolation", "internal/job/jobhost", "internal/lib/platform",
	"internal/channel/hook", "internal/channel/schedule", "internal/channel/slack", "internal/channel",
	"internal/channel/hook", "internal/channel/schedule", "internal/channel/slack",
	"internal/mail/steps", "internal/mail/conversation", "internal/history/erase/eraser",
	"internal/channel/webchat", "internal/history/rehearsal",
	"graph/signin", "internal/channel/notify/alert", "internal/mail/parties",
	"internal/channel/notify", "internal/mail/links", "graph/tokenfiles",
	"internal/channel/email", "internal/channel/repository", "internal/job/forge",
	"openai", "internal/agent/llm/modelproxy", "internal/agent/meter", "internal/lib/retry",
	"clock", "lines", "watchdog", "commands", "broker", "badgerstore", "handoff", "seat", "child", "gateway", "secret", "tool", "servers", "turn", "transcript", "memory", "duty",
	"graph", "web", "roster", "operate", "process", "replay", "cmd", "cmd/node/cli", "bench", "sim", "test/chaos",
	"test/e2e", "internal/lib/launcher", "internal/lib/poll", "test/retest", "test/interop/trialsite",
	"internal/mail/live", "internal/mail/intake", "internal/lib/gctune",
	"graph/chatapi", "graph/mcpapi",
	"internal/agent/tool/mcpclient", "internal/config/secret/oauth", "internal/lib/tracing", "internal/agent/llm/provider",
	"internal/agent/runner/acp", "internal/lib/egress", "internal/config/rest", "internal/estate/documents",
}

// folderRule is a row of the import table: what a folder, with all below it that
// has no row of its own, may import of ours.
type folderRule struct {
	may []string
	why string
}

const everything = "*"

// anywhere are the folders that every other may import: tables, parsers and small helpers that keep no state of their own.
var anywhere = []string{"internal/lib/lazy", "events/noreply", "internal/lib/coalesce", "internal/lib/health", "internal/config/texts", "internal/lib/plainjson", "internal/lib/shorten", "internal/lib/timing", "internal/broker/follow", "internal/broker/prune", "aggregates/allowance", "internal/lib/bodylimit", "internal/lib/maildomain", "projections/erasure", "internal/mail/steps", "internal/mail/preview", "internal/config/runners", "internal/agent/llm/modeltext", "internal/lib/platform", "internal/lib/retry", "internal/lib/units", "events/level", "events/streams"}

// folders is the table of design §8. A folder that is not in it may not exist;
// a row whose folder does not exist yet says where it will stand.
var folders = map[string]folderRule{
	"events":      {nil, "the vocabulary everything else speaks must not depend on its speakers"},
	"refusal":     {nil, "every package refuses with the same type of error"},
	"placement":   {[]string{"events"}, "share arithmetic is checked against a naive oracle; it can only be pure"},
	"aggregates":  {[]string{"events", "refusal", "placement"}, "decisions are functions of folded events alone"},
	"sagas":       {[]string{"events", "refusal", "aggregates"}, "a saga decides from facts and commands; who runs it is not its business"},
	"projections": {[]string{"events", "placement"}, "views fold events; a view that sees decisions could disagree with the log"},
	"audit":       {[]string{"internal/agent/tool/rules", "events", "aggregates", "sagas", "projections", "plain", "company", "tool", "internal/agent/tool/approval", "aggregates/identity", "aggregates/job", "aggregates/records"}, "an audit recomputes history and must work without a running node"},
	"company":     {[]string{"events/requester", "internal/config/rest", "aggregates/records", "internal/lib/hostlist", "internal/config/expr", "aggregates/budget", "internal/config/cron", "aggregates/identity", "events"}, "the company document is read everywhere, and may know none of its readers"},
	"clock":       {nil, "the clock seam sits under everything that waits"},
	"lines":       {nil, "a log and a last word wait for no reader, whatever they say"},
	"watchdog":    {[]string{"clock", "lines"}, "it watches the loops of all packages above it"},
	"reload":      {nil, "files that are renewed while a process runs are read again in one way, whoever serves with them"},
	"commands": {[]string{"events/requester", "events", "refusal", "placement", "aggregates", "sagas", "projections", "company", "clock"},
		"the write shell takes the log as an interface of its own, so that any log will do"},
	"duty": {[]string{"internal/fleet/borrow", "events", "refusal", "placement", "aggregates", "sagas", "projections", "audit", "company", "clock", "watchdog", "commands", "broker", "badgerstore"},
		"what one node does for the whole fleet holds leases of its own; it runs no seats and may not reach into the host"},
	"internal/config/companyschema": {[]string{"internal/config/rest", "company"}, "it describes the company file, and reads none"},

	"internal/config/rest":      {[]string{"internal/config/expr"}, "the company file, the import and the calls agree on what an operation is; it sends nothing"},
	"internal/config/openapi":   {[]string{"events", "internal/config/rest", "internal/lib/charsets"}, "it reads a document, and fetches nothing"},
	"internal/estate/documents": {[]string{"events", "plain", "aggregates/records", "internal/lib/charsets"}, "it reads a folder and plans, and asks no node"},
	"internal/lib/charsets":     {nil, "e-mail, documents and the answers of APIs are decoded in one way"},
	"events/level":              {[]string{"refusal"}, "every package asks which level a feature needs"},
	"internal/config/runners":   {nil, "every package asks for a runner's traits, so that none asks for its kind"},
	"internal/config/promptpatch": {[]string{"company"},
		"it edits the text of a company document, and applies nothing"},
	"internal/agent/llm/provider": {[]string{"aggregates/budget", "company", "openai", "secret"},
		"turns, learning and the command line reach a role's models in one way"},
	"internal/mail/steps": {[]string{"refusal", "events"}, "runners add steps and the API reads them, so the record takes its stream as an interface"},
	"internal/history/erase/blocklist": {[]string{"internal/history/erase/finder", "events", "projections", "commands", "internal/broker/fleetstate"},
		"the ways in and the holders ask it through a function, so it knows none of them"},
	"internal/history/erase/dossier": {[]string{"internal/history/erase/finder", "events", "aggregates/job", "internal/broker/blob", "internal/mail/attach"},
		"it writes what a search has found, and reads the stores through functions"},
	"internal/config/texts":         {nil, "the company file and every channel read one catalogue"},
	"internal/history/erase/erased": {[]string{"internal/history/erase/finder", "events", "broker"}, "what erasures have named follows from the event log alone, on a node and in a replay"},
	"internal/history/erase/eraser": {[]string{"internal/history/erase/finder", "events", "refusal", "projections", "commands", "broker", "internal/agent/tool/approval", "projections/erasure", "internal/broker/fleetstate", "aggregates/job", "internal/broker/peer"},
		"it reaches what a node runs through interfaces, so it knows no store but the streams"},
	"projections/erasure":           {[]string{"events"}, "the views fold erasures and apply their masks, so it belongs to the core"},
	"internal/history/erase/finder": {[]string{"events/mailid", "events/requester", "events", "aggregates/identity", "aggregates/job"}, "what belongs to a customer follows from the stored messages alone"},
	"internal/broker/damage":        {[]string{"internal/lib/durable"}, "it reads a server's files, and knows no running server"},
	"internal/broker/resize":        {[]string{"refusal"}, "the next step of a resize follows from the cluster as it is"},
	"internal/broker/vitals":        {nil, "whether a server is sick follows from what the servers say"},
	"internal/lib/durable":          {nil, "a file is made to outlast a loss of power in one way"},
	"internal/broker/follow":        {[]string{"events"}, "every reader catches up with a stream in one way"},
	"internal/broker/prune":         {[]string{"events"}, "old messages are removed in one way"},
	"events/streams":                {[]string{"events"}, "the streams are listed once"},
	"internal/fleet/upgrade": {[]string{"events", "refusal", "aggregates", "projections", "commands", "broker"},
		"raising the level needs the log and the views, and nothing that runs a seat"},
	"internal/fleet/sleep": {[]string{"events", "projections", "commands", "broker"},
		"the event log and the views say whether a seat has work"},
	"internal/broker/blob":      {[]string{"events", "broker"}, "attachments and sessions are kept in one way, within one total"},
	"internal/channel/callback": {[]string{"events", "company", "internal/channel"}, "it makes one attempt; the outbox retries"},
	"internal/mail/attach":      {[]string{"events", "internal/broker/blob", "internal/mail/links"}, "every way in stores a mail's files alike, and knows no runner"},
	"internal/broker/spool":     {[]string{"events"}, "exports and backups collect messages in one way, within one limit"},
	"internal/lib/objectstore":  {nil, "a store of objects knows nothing of what they contain"},
	"internal/history/archive":  {[]string{"events", "audit", "internal/lib/objectstore"}, "an archive is verified without a fleet"},
	"internal/history/archive/archiver": {[]string{"events", "audit", "broker", "company", "internal/history/archive", "internal/lib/objectstore"},
		"the archive is written from the event log alone"},
	"internal/history/archive/evidence": {[]string{"events", "audit", "plain", "roster", "internal/history/archive", "internal/lib/objectstore"},
		"an auditor's questions are answered from the archive alone"},
	"test/interop/archive": {nil, "it tries the archive from outside, and has only tests"},
	"test/interop/damage":  {nil, "it damages the event log's files from outside, and has only tests"},
	"test/interop/hosts":   {nil, "it changes a fleet's servers from outside, and has only tests"},
	"test/interop/service": {nil, "it tries an agent as a service from outside, and has only tests"},
	"internal/history/backup": {[]string{"internal/job/lostcalls", "internal/history/erase/finder", "internal/history/archive", "internal/lib/objectstore", "internal/broker/fleetstate", "knowledge", "events", "refusal", "aggregates", "audit", "broker", "aggregates/job", "internal/broker/peer", "internal/channel", "internal/broker/spool", "internal/broker/blob", "internal/agent/runner/session"},
		"a backup is taken and restored from the log alone, with or without a node"},
	"aggregates/allowance":  {nil, "every channel and every owner of a resource asks the same rule"},
	"internal/mail/parties": {[]string{"events", "broker", "internal/broker/fleetstate"}, "it names parties for all channels, and knows none of them"},
	"internal/lib/health":   {nil, "every folder may import it, so that failures are reported in one way"},
	"internal/fleet/certs":  {[]string{"reload"}, "the metric, the alarm and config check agree on when a certificate expires"},
	"internal/fleet/alarm":  {[]string{"internal/fleet/certs", "internal/broker/vitals", "events", "company", "internal/broker/fleetstate"}, "it is told of failures, and knows nobody who meets them"},
	"internal/broker/fleetstate": {[]string{"events", "broker"},
		"it stores small values, and knows none of them"},
	"graph/signin": {[]string{"events", "company", "internal/broker/fleetstate", "aggregates/identity"},
		"it says who a person is; the API carries its cookies and enforces her rights"},
	"internal/channel/notify/alert": {[]string{"internal/fleet/alarm", "events", "aggregates", "projections", "aggregates/budget", "internal/broker/fleetstate", "aggregates/job"},
		"it says what to tell, and knows no channel"},
	"part": {[]string{"events", "aggregates", "commands"},
		"the host calls it, and the packages of what a seat has implement it"},
	"tool": {[]string{"events", "refusal"},
		"every kind of runner offers the same tools, and whatever a seat has adds some"},
	"broker":      {[]string{"internal/broker/resize", "internal/broker/damage", "internal/broker/vitals", "internal/broker/spool", "events", "refusal", "clock", "reload"}, "everything NATS behind the vocabulary of events; it decides nothing"},
	"examples":    {nil, "files to copy, embedded in the binary"},
	"badgerstore": {[]string{"events", "projections"}, "everything Badger behind the reader interfaces of projections"},
	"handoff": {[]string{"events", "placement", "aggregates", "sagas", "commands", "watchdog"},
		"handoffs are driven through an interface of the host, which they may not reach into"},
	"seat": {[]string{"handoff", "events", "refusal", "placement", "aggregates", "sagas", "projections", "audit", "company", "clock", "watchdog", "commands", "part", "broker", "badgerstore"},
		"the host runs seats; turns come to it through an interface of its own"},
	"secret":                  {[]string{"company"}, "whatever needs a secret, it is read in one way, and no error tells it"},
	"child":                   {nil, "whatever a seat needs programs for, they are started, ended and looked for in one way"},
	"events/requester":        {[]string{"events"}, "who asked for a mail follows from the mail and the fleet's key"},
	"internal/turn/turnhooks": {[]string{"events/mailid"}, "turn imports it, so a hook can name only types from below turn"},
	"graph/apihooks":          {[]string{"internal/broker/vitals", "graph/tokenfiles", "internal/fleet/alarm", "internal/fleet/review", "events"}, "graph imports it, so a hook can name only types from below graph"},
	"aggregates/lane":         {[]string{"events"}, "which conversation runs next follows from the mail that waits"},

	"aggregates/mailcount": {nil, "whether mail is lost follows from positions and times"},
	"turn": {[]string{"events/mailid", "aggregates/mailcount", "internal/agent/runner/service", "internal/turn/turnhooks", "internal/agent/llm/chatstyle", "internal/agent/llm/toolresult", "internal/lib/egress", "internal/agent/tool/rules", "internal/agent/runner/session", "internal/agent/runner/acp", "internal/mail/attach", "internal/agent/llm/provider", "aggregates/lane", "internal/lib/tracing", "aggregates/job", "aggregates/budget", "internal/agent/meter", "child", "gateway", "openai", "events", "refusal", "placement", "aggregates", "sagas", "projections", "audit", "company", "clock", "watchdog", "commands", "part", "tool", "broker", "badgerstore"},
		"a turn asks for admission through an interface; it may not reach into the host"},
	"aggregates/identity":       {nil, "who may do what is decided in one place, whichever way they came in"},
	"internal/mail/live":        {[]string{"events", "secret", "internal/broker/peer"}, "previews pass between nodes, and nothing that is true depends on them"},
	"internal/mail/intake":      {[]string{"events/mailid", "events/requester", "internal/mail/outcome", "events", "company", "projections", "aggregates/identity", "aggregates/job", "internal/mail/live"}, "every API and chat is an adapter over it, so it may know none of them"},
	"graph/adapter":             {[]string{"internal/mail/outcome", "events", "company", "projections", "aggregates/identity", "internal/mail/intake"}, "adapters reach a seat only through the API's rights and limits"},
	"graph/chatapi":             {[]string{"internal/mail/outcome", "events", "graph/adapter", "internal/mail/attach", "aggregates/identity", "internal/mail/intake"}, "it translates a protocol, and keeps no state"},
	"graph/mcpapi":              {[]string{"internal/mail/outcome", "events", "graph/adapter", "aggregates/identity", "internal/mail/intake", "aggregates/records"}, "it translates a protocol, and can neither decide jobs nor operate"},
	"internal/agent/runner/acp": {[]string{"aggregates/budget"}, "it speaks with an agent, and knows neither its process nor its turn"},
	"internal/lib/coalesce":     {nil, "sharing a read needs nothing of Tenure"},
	"internal/broker/peer": {[]string{"events", "refusal", "broker"},
		"a request reaches its handler in one way, on this node or another"},
	"internal/job/gitmirror":       {[]string{"internal/job/forgetext", "events", "secret", "aggregates/job"}, "it checks and pushes commits, and knows neither sandboxes nor seats"},
	"internal/job/sandbox/wrapper": {nil, "it runs inside a sandbox, and knows only its checkout"},
	"internal/job/sandbox": {[]string{"internal/job/sandbox/wrapper", "internal/job/forge", "internal/job/gitmirror", "aggregates/budget", "internal/agent/llm/modelproxy", "internal/agent/llm/provider", "internal/lib/egress", "events", "refusal", "company", "child", "secret", "internal/broker/peer"},
		"a sandbox outlives turns and tenures, so it may depend on neither"},
	"internal/lib/hostlist": {nil, "the company file and the proxy read a role's network in one way"},
	"internal/lib/egress": {[]string{"child", "internal/lib/hostlist"},
		"turns and sandboxes have the same proxy, so it may know neither"},
	"internal/agent/runner/isolation": {[]string{"internal/lib/objectstore", "child", "company", "internal/config/nodeconfig", "internal/config/statedir"},
		"what a confined program may see follows from the node file and the company alone"},
	"internal/mail/flags":        {[]string{"events", "broker"}, "the web chat and the API write the same flags"},
	"internal/mail/conversation": {[]string{"internal/mail/outcome", "events", "projections", "aggregates/job", "broker"}, "the list of conversations follows from the streams, a view and the open work, on a node and in a replay"},
	"aggregates/job":             {[]string{"aggregates/identity", "events", "refusal"}, "how a job changes, and what it owes, follows from its record alone"},
	"internal/config/expr":       {nil, "it knows expressions, and nothing of seats"},
	"internal/agent/tool/rules": {[]string{"events", "refusal", "company", "tool", "internal/agent/tool/approval", "internal/config/expr"},
		"a node and an audit must come to the same verdict"},
	"internal/agent/tool/approval": {[]string{"internal/config/expr", "internal/lib/visible", "aggregates/identity", "events", "company", "tool", "aggregates/job"},
		"the holder and the API must agree on what a revision says about a job"},
	"internal/job/jobhost": {[]string{"internal/broker/blob", "internal/job/lostcalls", "internal/job/gitmirror", "aggregates/budget", "internal/fleet/alarm", "internal/agent/tool/rules", "aggregates/identity", "internal/agent/tool/approval", "events", "refusal", "company", "commands", "broker", "part", "tool", "turn", "aggregates/job", "internal/job/sandbox"},
		"jobs are a part of the seat; memory and inboxes come as interfaces"},
	"internal/agent/tool/mcpclient": {[]string{"child", "internal/config/secret/oauth"}, "what became of a request is decided from that request alone, whoever made it"},
	"internal/config/secret/oauth":  {[]string{"secret"}, "MCP servers and mailboxes get their tokens in one way"},
	"internal/lib/tracing":          {[]string{"secret"}, "spans know names and numbers of the work, and never its content"},
	"servers": {[]string{"internal/config/rest", "internal/lib/charsets", "events", "internal/agent/tool/mcpclient", "internal/config/secret/oauth", "internal/lib/tracing", "child", "part", "tool"},
		"a seat's MCP servers come up and go down with it, whoever calls their tools"},
	"internal/config/cron": {nil, "due times are computed in one way, for validation and for firing"},
	"internal/channel/schedule": {[]string{"events", "company", "internal/config/cron"},
		"the scheduler sends ordinary mail, and sees the fleet through an interface of its own"},
	"internal/channel/hook": {[]string{"internal/mail/links", "events", "company"},
		"strangers reach this listener, so it can store mail and nothing else"},
	"internal/channel": {[]string{"internal/mail/outcome", "aggregates/job", "internal/mail/links", "turn", "events", "company"}, "one outbox serves every channel, and knows none of them"},
	"internal/channel/slack": {[]string{"internal/mail/outcome", "internal/mail/links", "internal/mail/attach", "internal/channel", "turn", "events", "company", "internal/channel/hook"},
		"Slack's events become mail and replies become posts; turns reach it through their hooks"},
	"internal/channel/webchat": {[]string{"internal/mail/flags", "refusal", "internal/mail/outcome", "events", "company", "projections", "broker", "internal/mail/attach", "internal/channel", "internal/channel/hook", "aggregates/identity", "internal/mail/intake"},
		"a visitor reaches a seat only through intake, and hears from it only through the outbox"},
	"internal/job/lostcalls": {[]string{"events", "broker", "tool", "internal/agent/tool/approval", "internal/broker/fleetstate"},
		"a restore writes what a holder reads, so it knows neither"},
	"internal/mail/links": {[]string{"events"}, "whatever lets text in or out must be able to find a link in it"},
	"internal/channel/notify": {[]string{"internal/fleet/alarm", "internal/lib/visible", "internal/mail/outcome", "events", "refusal", "company", "internal/agent/tool/approval", "internal/channel", "aggregates/identity", "aggregates/job", "internal/mail/links"},
		"it reaches Slack, e-mail and the holders of seats through interfaces"},
	"internal/job/forge":     {[]string{"events", "internal/lib/poll"}, "it knows a forge's API, and nothing of seats; only forgetest polls"},
	"internal/job/forgetext": {[]string{"internal/lib/visible"}, "it keeps text from acting on a forge, and is pure"},
	"internal/channel/repository": {[]string{"aggregates/budget", "internal/job/forgetext", "internal/lib/visible", "internal/channel", "aggregates/job", "internal/job/forge", "part", "events", "company"},
		"jobs reach it through jobhost.Issues, and it reads the event log through interfaces"},
	"internal/channel/email": {[]string{"internal/lib/charsets", "internal/config/secret/oauth", "internal/mail/links", "internal/channel", "internal/mail/attach", "commands", "part", "events", "company"},
		"messages become mail and replies become posts; it knows no turn"},
	"aggregates/budget": {[]string{"events"}, "every node computes the same counters from the same records"},
	"internal/agent/meter": {[]string{"events", "refusal", "aggregates/budget", "company", "commands", "broker", "openai"},
		"turns, jobs and learning all report to it, so it may know none of them"},
	"recall": {nil, "searching texts needs no idea of where they come from"},
	"gateway": {[]string{"tool"},
		"an agent may call the tools of its turn, whatever they are and whoever runs the turn"},
	"internal/agent/llm/answer": {nil, "the node's own client and the proxy of sandboxes count tokens in one way"},
	"internal/agent/llm/modelproxy": {[]string{"events", "company", "secret", "aggregates/budget", "internal/agent/llm/answer", "openai"},
		"it runs in a sandbox's keeper, which has no broker"},
	"openai": {[]string{"internal/agent/llm/answer", "internal/lib/tracing", "recall"},
		"it asks models, and what the answers are for is not its business"},
	"knowledge": {[]string{"events", "recall"}, "what a seat knows is a fold of its rows, and the same wherever it is read"},
	"learning":  {[]string{"events", "knowledge", "recall"}, "what to keep, merge and drop is decided from what a seat knows"},
	"memory": {[]string{"aggregates/job", "internal/agent/tool/rules", "internal/agent/llm/provider", "internal/agent/meter", "internal/broker/peer", "events", "refusal", "aggregates", "company", "clock", "commands", "part", "child", "tool", "turn", "knowledge", "learning", "recall", "openai", "broker"},
		"a seat's memory is told about tenures; it may not reach into the host"},
	"transcript": {[]string{"internal/broker/peer", "events", "refusal", "projections", "turn", "graph", "broker"},
		"turns write to it through an interface of their own, and the API reads it through one of the API's"},
	"graph": {[]string{"internal/broker/vitals", "internal/history/erase/finder", "internal/fleet/alarm", "graph/apihooks", "internal/history/rehearsal", "internal/mail/flags", "internal/config/promptpatch", "internal/channel/dialogue", "internal/agent/tool/rules", "internal/job/jobinfo", "internal/mail/outcome", "internal/config/companyschema", "internal/mail/conversation", "graph/adapter", "graph/chatapi", "graph/mcpapi", "graph/signin", "internal/mail/attach", "aggregates/identity", "internal/mail/intake", "internal/mail/live", "internal/mail/steps", "internal/agent/tool/approval", "internal/mail/explain", "internal/broker/spool", "aggregates/records", "internal/lib/tracing", "aggregates/job", "aggregates/budget", "internal/fleet/posture", "internal/channel/schedule", "events", "refusal", "placement", "aggregates", "sagas", "projections", "audit", "company", "clock", "commands", "knowledge"},
		"the API reads views and sends commands; broker, store and host come as interfaces"},
	"aggregates/records": {[]string{"events", "refusal"},
		"the rules of tasks, pages and files are pure, and the same for tools, API and command line"},
	"internal/estate": {[]string{"internal/fleet/removed", "events", "refusal", "projections", "company", "commands", "broker", "badgerstore", "tool", "recall", "openai", "knowledge", "plain", "internal/broker/peer", "aggregates/records"},
		"it keeps a copy of the shared records and routes calls; it knows no seat's lease or turn"},
	"internal/fleet/posture": {[]string{"events"},
		"a posture is decided from revision numbers alone"},
	"internal/agent/runner/service": {[]string{"part"}, "it carries lines, and knows no turn"},
	"internal/agent/runner/session": {[]string{"events", "child", "secret", "internal/broker/blob"}, "it stores folders, and knows no runner"},
	"internal/job/asktimeout":       {[]string{"events", "aggregates", "turn"}, "it finds overdue questions; whoever holds the seat's lease parks them"},
	"internal/fleet/borrow": {[]string{"events", "aggregates", "clock", "commands"},
		"whatever is done for a seat that no node runs, its lease is taken and released in one way"},
	"internal/config/companydiff":     {[]string{"company"}, "a start and an apply compare company files in one way"},
	"graph/tokenfiles":                {nil, "it compares what nodes answer, and never sees a token"},
	"internal/fleet/review":           {[]string{"company", "events", "placement", "projections", "refusal", "internal/config/companydiff"}, "it decides from what nodes answer; what a seat needs, the modules know"},
	"internal/agent/runner/preflight": {[]string{"company", "part", "refusal"}, "it knows when a seat is checked; what a seat needs, the modules know"},
	"internal/fleet/removed":          {[]string{"events", "broker", "internal/lib/exitcode"}, "a server asks before it has a vote, and so before it has views"},
	"internal/fleet/replicas":         {[]string{"broker"}, "a missing replica is found from the streams alone"},
	"internal/channel/integration": {[]string{"events", "refusal", "aggregates", "company", "commands", "duty", "child", "plain", "internal/broker/peer"},
		"a pass holds a worker lease and runs a program; it runs no seats"},
	"events/mailid":         {[]string{"events"}, "the holder and the API must agree on whose an id is, so it knows neither"},
	"internal/mail/outcome": {[]string{"events/mailid", "events", "projections", "aggregates/job"}, "every interface asks it what became of a mail, so it may know none of them"},
	"internal/job/jobinfo": {[]string{"knowledge", "internal/agent/tool/rules", "events", "refusal", "company", "projections", "aggregates/job", "internal/agent/tool/approval", "aggregates/identity", "internal/mail/outcome"},
		"the API and the notices both ask it, so it takes what it reads as interfaces"},
	"internal/channel/dialogue": {[]string{"internal/mail/outcome", "internal/channel", "aggregates/job", "company", "events", "projections"},
		"what was said in a conversation follows from recorded facts alone, on a node and in a replay"},
	"internal/mail/explain": {[]string{"aggregates/lane", "internal/mail/outcome", "events", "projections", "aggregates/job"},
		"an explanation follows from recorded facts alone, so a node and a replay give the same one"},
	"replay": {[]string{"internal/history/erase/erased", "internal/mail/conversation", "learning", "aggregates", "broker", "commands", "internal/estate", "internal/channel/integration", "internal/job/jobhost", "internal/agent/meter", "events", "placement", "projections", "audit", "company", "badgerstore", "knowledge", "graph", "roster", "web"},
		"an exported history is read with what nodes read theirs with; nothing of it runs a seat"},
	"metrics": {[]string{"internal/fleet/certs", "internal/broker/vitals", "internal/fleet/alarm", "aggregates/budget", "events", "placement", "projections", "seat", "turn"},
		"metrics are told by whoever acts, through the actor's own interface; nobody who acts knows them"},
	"web": {[]string{"events", "placement", "aggregates", "sagas", "projections", "audit", "company", "clock", "commands", "graph"},
		"the console talks to the API and to nothing behind it"},
	"cmd": {[]string{"cmd/node/cli"}, "both import paths of the program are the same command line"},
	"cmd/node/cli": {[]string{"internal/fleet/certs", "events/mailid", "internal/mail/outcome", "internal/history/erase/finder", "internal/history/archive", "internal/history/archive/evidence", "internal/lib/objectstore", "internal/history/rehearsal/cases", "internal/history/rehearsal", "internal/config/openapi", "internal/config/rest", "internal/estate/documents", "internal/mail/explain", "internal/config/companyschema", "internal/mail/attach", "internal/agent/llm/provider", "internal/history/backup", "aggregates/records", "graph", "refusal", "internal/channel/schedule", "internal/channel/slack", "audit", "cmd/node/demo", "cmd/node/dev", "company", "events", "graph/client", "lines", "plain", "internal/lib/exitcode", "process", "internal/config/nodeconfig", "internal/config/statedir", "replay", "roster", "child", "gateway", "examples", "cmd/node/setup"},
		"a command asks a node or starts one; what a seat, a lease or a broker is, it need not know"},
	"internal/mail/preview":         {nil, "every runner reports previews, without knowing who watches"},
	"internal/lib/bodylimit":        {nil, "every listener bounds forms and JSON in one way"},
	"internal/agent/llm/modeltext":  {nil, "every folder may import it, so that a model's text is read in one way"},
	"internal/agent/llm/chatstyle":  {[]string{"internal/agent/llm/toolresult", "events", "knowledge", "openai"}, "it words stored messages, and depends on no turn that runs"},
	"internal/agent/llm/toolresult": {[]string{"openai"}, "both styles read a tool's result through it"},
	"test/interop/realmodel":        {nil, "tries real models; it has only tests"},
	"internal/lib/platform": {nil,
		"every folder may import it, so that systems are told apart in one way"},
	"internal/fleet/restart": {[]string{"events"},
		"whether a predecessor is dead is decided from its data directory alone"},
	"cmd/node/setup": {[]string{"company", "internal/lib/durable", "events", "plain", "internal/lib/exitcode", "internal/config/nodeconfig"},
		"writing a fleet's files starts no node"},
	"cmd/node/demo": {nil, "the demo's agents know what every program on a seat knows: the protocol"},
	"cmd/node/dev": {[]string{"broker", "company", "examples", "lines", "graph/client", "internal/config/nodeconfig", "internal/lib/exitcode", "plain", "roster", "process", "internal/config/statedir"},
		"a fleet on one machine is nodes that are started, and nothing that a user could not start"},
	"internal/lib/plainjson":   {nil, "every folder may import it, so that JSON is left unescaped, and decoded quickly, in one way"},
	"internal/lib/lazy":        {nil, "every folder may import it, so that no pattern is compiled when the program starts"},
	"events/noreply":           {nil, "every folder may import it, so that all channels know the same word"},
	"internal/lib/shorten":     {nil, "every folder may import it, so that no text is cut inside a character"},
	"internal/lib/gctune":      {nil, "it knows only the runtime"},
	"internal/lib/timing":      {nil, "every folder may import it, so that pauses grow in one way"},
	"internal/lib/retry":       {[]string{"events"}, "every folder may import it, so that retries are paced in one way"},
	"internal/lib/units":       {nil, "every folder may import it, so that durations, sizes and times are parsed in one way"},
	"internal/lib/visible":     {nil, "notices and titles spell out the same characters"},
	"internal/lib/maildomain":  {nil, "the company file and the mailbox know the same public providers"},
	"internal/lib/exitcode":    {nil, "all packages that end the program use the same exit codes"},
	"plain":                    {nil, "all packages make text fit to be shown in the same way"},
	"internal/config/statedir": {nil, "nodes and commands share this folder, and nothing else"},
	"internal/config/nodeconfig": {[]string{"internal/lib/objectstore", "events", "company"},
		"reading, checking or showing a node file starts no node"},
	"graph/client": {[]string{"events", "refusal", "audit", "plain"},
		"a client knows the API and the events, and nothing that runs a node"},
	"roster": {[]string{"internal/config/companydiff", "internal/fleet/upgrade", "events", "refusal", "aggregates", "sagas", "projections", "company", "clock", "commands", "broker", "badgerstore", "plain", "internal/lib/exitcode"},
		"every node registers its company's mailboxes, whatever runs there"},
	"operate": {[]string{"internal/broker/resize", "internal/broker/vitals", "internal/agent/tool/approval", "internal/history/backup", "aggregates/job", "internal/fleet/upgrade", "internal/broker/peer", "events", "refusal", "aggregates", "sagas", "projections", "company", "clock", "commands", "broker", "badgerstore", "plain", "duty", "seat", "turn", "memory", "graph", "roster"},
		"an operator's act reaches a seat through the host that has it, from the API or from another node"},
	"internal/history/rehearsal/cases": {[]string{"internal/channel/email", "events", "company", "plain", "tool", "turn", "internal/history/rehearsal", "aggregates/budget", "aggregates/records", "aggregates/job", "internal/job/jobhost", "internal/agent/llm/toolresult", "internal/mail/outcome"},
		"it reads, plays and judges a file, and needs no fleet"},
	"internal/history/rehearsal": {[]string{"internal/config/rest", "events", "refusal", "company", "commands", "broker", "projections", "knowledge", "memory", "servers", "tool", "turn", "aggregates/budget", "aggregates/job", "internal/estate",
		"internal/agent/meter", "internal/agent/llm/provider", "internal/job/jobhost", "internal/agent/tool/rules", "internal/channel/webchat", "internal/mail/outcome", "internal/mail/steps"},
		"it runs the code of a live turn, and knows no host, no inbox and no outbox"},
	"process": {[]string{"internal/lib/gctune", "internal/fleet/sleep", "internal/fleet/certs", "internal/fleet/removed", "events/mailid", "internal/job/lostcalls", "internal/lib/durable", "internal/history/erase/finder", "internal/job/forge", "internal/job/gitmirror", "internal/channel/repository", "aggregates/budget", "internal/agent/runner/service", "graph/tokenfiles", "internal/broker/spool", "internal/fleet/alarm", "internal/fleet/review", "internal/history/archive", "internal/history/archive/archiver", "internal/lib/objectstore", "internal/turn/turnhooks", "graph/apihooks", "internal/history/rehearsal", "internal/mail/flags", "internal/mail/conversation", "internal/history/erase/erased", "internal/history/erase/blocklist", "internal/history/erase/dossier", "internal/agent/tool/rules", "internal/job/jobinfo", "internal/mail/outcome", "aggregates/identity", "internal/mail/parties", "internal/history/erase/eraser", "projections/erasure", "internal/channel/notify/alert", "internal/channel/notify", "graph/signin", "internal/mail/links", "internal/broker/fleetstate", "internal/channel/email", "internal/channel/webchat", "internal/agent/runner/session", "internal/broker/blob", "internal/mail/attach", "internal/agent/llm/provider", "internal/history/backup", "internal/estate", "aggregates/records", "internal/lib/tracing", "aggregates/job", "internal/job/jobhost", "internal/agent/meter", "internal/fleet/posture", "internal/channel/integration", "internal/fleet/upgrade", "internal/job/sandbox", "internal/channel/hook", "internal/channel/schedule", "internal/channel/slack", "internal/channel", "events", "refusal", "placement", "aggregates", "sagas", "projections", "audit", "company", "clock", "watchdog", "commands", "part", "broker", "badgerstore", "internal/channel/callback",
		"internal/agent/llm/chatstyle", "internal/agent/runner/isolation", "internal/fleet/restart", "internal/job/asktimeout", "internal/fleet/borrow", "internal/agent/runner/preflight", "internal/fleet/replicas", "internal/broker/peer", "lines", "reload", "duty", "seat", "child", "secret", "tool", "servers", "turn", "transcript", "knowledge", "memory", "gateway", "openai", "graph", "roster", "operate", "metrics", "web", "internal/config/nodeconfig", "internal/lib/exitcode", "plain", "internal/config/statedir", "internal/mail/intake", "internal/mail/live"},
		"a node runs without a command line, and asks no other through its API"},
	"bench":                   {[]string{everything}, "measures whatever there is"},
	"sim":                     {[]string{everything}, "drives whatever there is"},
	"test/upgrade":            {nil, "runs released builds beside this one; it has only tests"},
	"test/e2e":                {nil, "tests the program from outside, with real processes; it has only tests"},
	"test/interop/containers": {nil, "tries the image, Compose and the chart from outside; it has only tests"},
	"internal/lib/launcher":   {[]string{"internal/lib/poll"}, "runs any build of the program from outside, for tests and benchmarks"},
	"test/interop/trialsite":  {[]string{"graph/client", "internal/lib/launcher", "internal/lib/poll"}, "trials use the program from outside, as an operator would"},
	"internal/lib/poll":       {nil, "the tests of every package use it"},
	"test/mutation":           {nil, "puts faults into the source and runs what must notice; it knows files, not packages"},
	"test/retest":             {nil, "runs go test for the Makefile, and in CI repeats a failed test once"},
	"test/chaos":              {[]string{everything}, "breaks whatever there is"},
}

// commandLine are the folders of the program, which may import each other.
var commandLine = []string{"cmd", "cmd/node/cli"}

// nobodyImports are folders that only the outside runs.
var nobodyImports = []string{"cmd", "cmd/node/cli", "bench", "sim", "test/mutation", "test/retest", "test/chaos"}

// thirdPartyRule says which folders may import the modules under a prefix.
type thirdPartyRule struct {
	prefix string
	in     []string
	tests  []string // folders whose tests may as well
	why    string
}

const (
	natsWhy  = "only broker/ speaks NATS: its pitfalls (stale direct gets, unfenced acks, two conflict codes) are handled there once"
	testsWhy = "a test library has no place in the product"
)

// jsonMirror is the package json of Go 1.27, for earlier versions. It counts as the standard library.
const jsonMirror = "github.com/go-json-experiment/json"

// thirdParty lists every module the code may import directly. The pure folders
// appear in no row but that of jsonMirror.
var thirdParty = []thirdPartyRule{
	{"github.com/nats-io/", []string{"broker", "bench"}, []string{"cmd", "cmd/node/cli", "process", "sim", "test/chaos", "test/e2e"}, natsWhy},
	{"github.com/ThreeDotsLabs/watermill", []string{"broker"}, nil, "only broker/ knows watermill: its reordering after a Nack and its lost acks must not leak"},
	{"github.com/minio/highwayhash", []string{"internal/broker/damage"}, nil, "it is the checksum of NATS's files"},
	{"github.com/dgraph-io/", []string{"badgerstore", "bench"}, nil, "only badgerstore/ knows Badger: rows and checkpoint share one transaction there"},
	{"github.com/segmentio/encoding", []string{"badgerstore"}, nil, "it decodes disposable rows; events and input from outside go through the standard library"},
	{jsonMirror, []string{"internal/lib/plainjson", "openai"}, nil, "it stands in for package json only where a fuzz target compares the two"},
	{"github.com/99designs/gqlgen", []string{"graph"}, nil, "GraphQL ends at graph/"},
	{"github.com/vektah/gqlparser", []string{"internal/check", "graph"}, []string{"process", "cmd/node/cli", "test/e2e", "test/upgrade"}, "GraphQL ends at graph/"},
	{"github.com/coder/websocket", []string{"graph", "internal/channel/slack", "internal/agent/runner/service"}, []string{"process"}, "only the API, Slack's Socket Mode and services speak WebSocket"},
	{"cel.dev/cel-go", []string{"internal/config/expr"}, nil, "the expressions of rules are CEL"},
	{"github.com/hashicorp/golang-lru/v2", []string{"internal/job/forge", "graph", "internal/channel/webchat", "internal/config/expr", "turn", "openai"}, nil, "recent events, addresses, expressions and schemas are kept in memory"},
	{"github.com/golang-jwt/jwt/v5", []string{"internal/job/forge", "internal/channel/webchat"}, []string{"process"}, "sites sign their users in with the libraries that they have, and a GitHub App signs its requests"},
	{"github.com/coreos/go-oidc/v3", []string{"graph/signin"}, nil, "ID tokens are checked in one place"},
	{"github.com/spf13/", []string{"cmd", "cmd/node/cli", "process"}, []string{"test/e2e"}, "commands are parsed in cmd/ alone; what a flag says of the node file is decided beside it"},
	{"github.com/mattn/go-isatty", []string{"plain"}, nil, "whether a person reads along is found out in one way"},
	{"github.com/goccy/go-yaml", []string{"company", "cmd", "cmd/node/cli"}, []string{"metrics", "internal/config/companyschema", "test/interop/containers", "test/e2e"}, "YAML is for files that people write: company.yaml and node.yaml"},
	{"github.com/prometheus/", []string{"metrics"}, nil, "what a metric is called is decided in one place; whoever is measured knows an interface"},
	{"github.com/agnivade/levenshtein", []string{"company", "cmd", "cmd/node/cli"}, []string{"test/e2e"}, "did-you-mean is for people who write files and commands"},
	{"golang.org/x/net/idna", []string{"process", "internal/history/erase/finder"}, nil, "people write a domain in their own script, and programs send it in ASCII"},
	{"github.com/netresearch/go-cron", []string{"internal/config/cron"}, nil, "its defaults differ from crontab, and are corrected in one place"},
	{"github.com/coder/acp-go-sdk", []string{"internal/agent/runner/acp"}, nil, "only internal/agent/runner/acp speaks the Agent Client Protocol"},
	{"github.com/slack-go/slack", []string{"internal/channel/slack"}, nil, "only internal/channel/slack speaks Slack's Web API"},
	{"github.com/standard-webhooks/", []string{"internal/channel/callback", "internal/channel/hook"}, nil, "deliveries are verified where they arrive"},
	{"github.com/emersion/", []string{"internal/channel/email"}, nil, "only internal/channel/email speaks IMAP and SMTP"},
	{"golang.org/x/net/publicsuffix", []string{"internal/lib/maildomain"}, nil, "a robot may change its subdomain, and only the list says where a domain begins"},
	{"golang.org/x/net/http/httpproxy", []string{"internal/lib/egress"}, nil, "the proxy of a program reads the node's own as net/http does"},
	{"golang.org/x/net/netutil", []string{"internal/lib/egress"}, nil, "it bounds the connections of a program"},
	{"golang.org/x/net/html", []string{"internal/channel/email", "internal/estate/documents"}, nil, "only e-mail and documents come as HTML"},
	{"golang.org/x/text", []string{"internal/history/rehearsal/cases", "internal/lib/charsets", "internal/estate/documents", "internal/mail/conversation", "internal/lib/visible", "internal/channel/email", "internal/mail/attach", "recall"}, []string{"internal/config/openapi"}, "a search treats equivalent Unicode spellings as equal"},
	{"github.com/blevesearch/", []string{"recall"}, nil, "word breaking and stems are for searching texts, and nothing else reads them"},
	{"github.com/modelcontextprotocol/", []string{"graph/mcpapi", "gateway", "servers", "cmd", "cmd/node/cli"}, []string{"turn", "test/e2e"}, "gateway/ speaks MCP with agents, and servers/ with servers; the demo company in cmd/ has one"},
	{"golang.org/x/oauth2", []string{"internal/config/secret/oauth", "graph/signin"}, nil, "a node's own tokens are cached and masked in one place; the sign-in takes those of people"},
	{"github.com/yuin/goldmark", []string{"internal/channel/email", "internal/estate/documents", "internal/job/forgetext"}, nil, "e-mail is sent as HTML, documents are split at their headings, and code in a comment is not defused"},
	{"go.opentelemetry.io/", []string{"internal/lib/tracing"}, []string{"turn", "process", "cmd/node/cli", "test/e2e"}, "what a span records is decided in one place"},
	{"google.golang.org/protobuf", nil, []string{"cmd/node/cli", "test/e2e"}, "tests read the spans that nodes export"},
	{"github.com/google/jsonschema-go", []string{"turn", "tool"}, []string{"company", "internal/config/companyschema"}, "what a tool's arguments may be is read off their type, once"},
	{"github.com/santhosh-tekuri/jsonschema", []string{"internal/config/rest"}, nil, "it checks decimal numbers exactly, so that 19.99 is a multiple of 0.01"},
	{"golang.org/x/net/http/httpguts", []string{"internal/config/rest", "internal/config/openapi"}, nil, "it says which names net/http takes for a header"},
	{"github.com/getkin/kin-openapi", []string{"internal/job/forge", "internal/config/openapi"}, nil, "only the import and forgetest read OpenAPI: nodes know the company file alone"},
	{"go.yaml.in/yaml", []string{"internal/config/openapi"}, nil, "OpenAPI documents are read with the parser that kin-openapi has"},
	{"github.com/JohannesKaufmann/", []string{"internal/estate/documents"}, nil, "documents in HTML become Markdown"},
	{"github.com/andybalholm/cascadia", []string{"internal/estate/documents"}, nil, "it matches the selectors of a document's styles"},
	{"github.com/tdewolff/parse", []string{"internal/estate/documents"}, nil, "it divides a document's styles into tokens"},
	{"github.com/klippa-app/go-pdfium", []string{"internal/estate/documents"}, nil, "only a sync reads PDFs, and never a node"},
	{"github.com/tetratelabs/wazero", []string{"internal/estate/documents"}, nil, "it confines PDFium"},
	{"golang.org/x/mod/sumdb/note", []string{"internal/history/archive"}, []string{"test/interop/archive"}, "segments are signed and verified in one place"},
	{"github.com/minio/minio-go/", []string{"internal/lib/objectstore"}, []string{"test/interop/archive"}, "S3 ends at the store of objects"},
	{"filippo.io/age", []string{"internal/history/backup", "process"}, []string{"cmd/node/cli", "cmd/node/setup", "test/interop/archive", "test/e2e"}, "only backups are encrypted"},
	{"github.com/google/uuid", append([]string{"company", "internal/history/archive/evidence"}, shell...), nil, "ids are minted at the edge and travel inside commands; company/ derives an agent's from its name (G1)"},
	{"github.com/klauspost/compress", []string{"broker", "badgerstore", "cmd", "cmd/node/cli", "bench", "internal/agent/runner/session"}, []string{"test/e2e"}, "compression belongs to what stores or ships"},
	{"golang.org/x/sync", shell, nil, "goroutines belong to the shell"},
	{"golang.org/x/time", shell, nil, "time belongs to the shell"},
	{"golang.org/x/sys", shell, nil, "system calls belong to the shell"},
	{"pgregory.net/rapid", nil, []string{everything}, testsWhy},
	{"go.uber.org/goleak", nil, []string{everything}, testsWhy},
	{"github.com/google/go-cmp", nil, []string{everything}, testsWhy},
	{"github.com/cockroachdb/datadriven", []string{"sim"}, []string{everything}, testsWhy + "; sim/, which nobody imports, reads its scripts with it"},
	{"github.com/anishathalye/porcupine", nil, []string{everything}, testsWhy},
}

// checks are all rules about source, each a function of the whole tree that
// returns what is wrong with it. arch_self_test.go proves that each can fail.
var checks = map[string]func(tree) []string{
	"folders":      checkFolders,
	"areas":        checkAreas,
	"our imports":  checkOurImports,
	"core":         checkCore,
	"assembly":     checkAssembly,
	"core wiring":  checkCoreWiring,
	"modules":      checkModules,
	"module needs": checkModuleNeeds,
	"closed types": checkClosedStructs,
	"reading up":   checkReadingUp,
	"channels":     checkChannels,
	"copies":       checkCopies,
	"patterns":     checkPatterns,
	"borrowing":    checkBorrowing,
	"runner kinds": checkRunnerKinds,
	"third party":  checkThirdParty,
	"pure imports": checkPureImports,
	"goroutines":   checkGoStatements,
	"clock":        checkClock,
	"sleep":        checkSleep,
	"background":   checkBackground,
	"file size":    checkFileSize,
	"func size":    checkFuncSize,
	"package docs": checkPackageDocs,
	"examples":     checkExamples,
	"stream lists": checkStreamLists,
	"tool levels":  checkToolLevels,
	"names":        checkNames,
	"test package": checkTestPackages,
}

// TestArchitecture holds the tree against every rule of this file.
func TestArchitecture(t *testing.T) {
	whole := loadTree(t)
	if len(whole.packages) == 0 {
		t.Fatal("go list found no packages: the rules were held against nothing")
	}
	for name, check := range checks {
		t.Run(strings.ReplaceAll(name, " ", "-"), func(t *testing.T) {
			for _, violation := range check(whole) {
				t.Error(violation)
			}
		})
	}
}

// TestArchitectureTableIsSound proves that the tables themselves keep what they
// promise: rows name rows, the arrow has no cycle, the pure folders stay pure.
func TestArchitectureTableIsSound(t *testing.T) {
	for folder, rule := range folders {
		if rule.why == "" {
			t.Errorf("folder %s has no reason", folder)
		}
		for _, imported := range rule.may {
			if imported == everything {
				continue
			}
			row, known := folders[imported]
			if !known {
				t.Errorf("folder %s may import %s, which is not in the table", folder, imported)
			}
			if slices.Contains(row.may, folder) {
				t.Errorf("%s and %s may import each other", folder, imported)
			}
			if slices.Contains(pure, folder) && !slices.Contains(pure, imported) {
				t.Errorf("pure folder %s may import %s, which is not pure", folder, imported)
			}
		}
	}
	for _, rule := range thirdParty {
		if rule.why == "" {
			t.Errorf("third-party row %s has no reason", rule.prefix)
		}
		for _, folder := range rule.in {
			if slices.Contains(pure, folder) && rule.prefix != jsonMirror {
				t.Errorf("third-party row %s names the pure folder %s", rule.prefix, folder)
			}
		}
	}
}
