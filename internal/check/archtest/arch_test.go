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
var pure = []string{"internal/fleet/resize", "internal/support/noreply", "internal/work/mailid", "internal/fleet/vitals", "internal/work/mailcount", "internal/erasure", "internal/work/requester", "internal/support/plainjson", "internal/support/shorten", "internal/support/timing", "internal/work/outcome", "internal/budget/allowance", "internal/work/explain", "internal/support/identity", "internal/work/lane", "internal/estate/records", "internal/budget", "internal/job", "internal/fleet/level", "internal/fleet/streams", "events", "refusal", "placement", "aggregates", "sagas", "projections"}

// shell are the folders that may start goroutines and ask the clock.
var shell = []string{
	"internal/estate", "internal/fleet/blob", "internal/channel/callback",
	"internal/agent/service", "internal/agent/session", "internal/fleet/review", "internal/fleet/alarm", "internal/work/jobinfo",
	"internal/fleet/posture", "internal/channel/integration", "internal/job/asktimeout", "internal/agent/preflight", "internal/fleet/replicas", "internal/fleet/removed",
	"internal/fleet/sleep",
	"internal/fleet/upgrade", "internal/backup", "internal/fleet/follow", "internal/archive", "internal/archive/archiver", "internal/fleet/objects",
	"internal/job/sandbox", "internal/job/sandbox/wrapper", "internal/job/mirror", "internal/agent/isolation", "internal/job/jobhost", "internal/support/platform",
	"internal/channel/hook", "internal/channel/schedule", "internal/channel/slack", "internal/channel",
	"internal/channel/hook", "internal/channel/schedule", "internal/channel/slack",
	"internal/work/steps", "internal/work/conversation", "internal/erasure/eraser",
	"internal/channel/webchat", "internal/rehearsal",
	"internal/api/signin", "internal/notify/alert", "internal/budget/parties",
	"internal/notify", "internal/job/links", "internal/api/tokenfiles",
	"internal/channel/email", "internal/channel/repository", "internal/job/forge",
	"openai", "internal/model/modelproxy", "internal/budget/meter", "internal/support/retry",
	"clock", "lines", "watchdog", "commands", "broker", "badgerstore", "handoff", "seat", "child", "gateway", "secret", "tool", "servers", "turn", "transcript", "memory", "duty",
	"graph", "web", "roster", "operate", "process", "replay", "cmd", "internal/cli", "bench", "sim", "internal/check/robust",
	"internal/check/e2e", "internal/check/launcher", "internal/check/poll", "internal/check/retest", "internal/check/trialsite",
	"internal/work/live", "internal/work/intake", "internal/support/heaproom",
	"internal/api/chatapi", "internal/api/mcpapi",
	"internal/agent/mcpclient", "internal/support/oauth", "internal/support/tracing", "internal/model/provider",
	"internal/agent/acp", "internal/support/egress", "internal/agent/rest", "internal/estate/documents",
}

// folderRule is a row of the import table: what a folder, with all below it that
// has no row of its own, may import of ours.
type folderRule struct {
	may []string
	why string
}

const everything = "*"

// anywhere are the folders that every other may import: tables, parsers and small helpers that keep no state of their own.
var anywhere = []string{"internal/support/lazy", "internal/support/noreply", "internal/support/coalesce", "internal/support/health", "internal/support/texts", "internal/support/plainjson", "internal/support/shorten", "internal/support/timing", "internal/fleet/follow", "internal/fleet/prune", "internal/budget/allowance", "internal/support/inbound", "internal/support/maildomain", "internal/erasure", "internal/work/steps", "internal/work/preview", "internal/agent/runners", "internal/model/modeltext", "internal/support/platform", "internal/support/retry", "internal/support/units", "internal/fleet/level", "internal/fleet/streams"}

// folders is the table of design §8. A folder that is not in it may not exist;
// a row whose folder does not exist yet says where it will stand.
var folders = map[string]folderRule{
	"events":      {nil, "the vocabulary everything else speaks must not depend on its speakers"},
	"refusal":     {nil, "every package refuses with the same type of error"},
	"placement":   {[]string{"events"}, "share arithmetic is checked against a naive oracle; it can only be pure"},
	"aggregates":  {[]string{"events", "refusal", "placement"}, "decisions are functions of folded events alone"},
	"sagas":       {[]string{"events", "refusal", "aggregates"}, "a saga decides from facts and commands; who runs it is not its business"},
	"projections": {[]string{"events", "placement"}, "views fold events; a view that sees decisions could disagree with the log"},
	"audit":       {[]string{"internal/job/rules", "events", "aggregates", "sagas", "projections", "plain", "company", "tool", "internal/job/approval", "internal/support/identity", "internal/job", "internal/estate/records"}, "an audit recomputes history and must work without a running node"},
	"company":     {[]string{"internal/work/requester", "internal/agent/rest", "internal/estate/records", "internal/support/hostlist", "internal/support/expr", "internal/budget", "internal/support/cron", "internal/support/identity", "events"}, "the company document is read everywhere, and may know none of its readers"},
	"clock":       {nil, "the clock seam sits under everything that waits"},
	"lines":       {nil, "a log and a last word wait for no reader, whatever they say"},
	"watchdog":    {[]string{"clock", "lines"}, "it watches the loops of all packages above it"},
	"reload":      {nil, "files that are renewed while a process runs are read again in one way, whoever serves with them"},
	"commands": {[]string{"internal/work/requester", "events", "refusal", "placement", "aggregates", "sagas", "projections", "company", "clock"},
		"the write shell takes the log as an interface of its own, so that any log will do"},
	"duty": {[]string{"internal/fleet/borrow", "events", "refusal", "placement", "aggregates", "sagas", "projections", "audit", "company", "clock", "watchdog", "commands", "broker", "badgerstore"},
		"what one node does for the whole fleet holds leases of its own; it runs no seats and may not reach into the host"},
	"internal/api/companyschema": {[]string{"internal/agent/rest", "company"}, "it describes the company file, and reads none"},

	"internal/agent/rest":       {[]string{"internal/support/expr"}, "the company file, the import and the calls agree on what an operation is; it sends nothing"},
	"internal/agent/openapi":    {[]string{"events", "internal/agent/rest", "internal/support/charsets"}, "it reads a document, and fetches nothing"},
	"internal/estate/documents": {[]string{"events", "plain", "internal/estate/records", "internal/support/charsets"}, "it reads a folder and plans, and asks no node"},
	"internal/support/charsets": {nil, "e-mail, documents and the answers of APIs are decoded in one way"},
	"internal/fleet/level":      {[]string{"refusal"}, "every package asks which level a feature needs"},
	"internal/agent/runners":    {nil, "every package asks for a runner's traits, so that none asks for its kind"},
	"internal/model/promptpatch": {[]string{"company"},
		"it edits the text of a company document, and applies nothing"},
	"internal/model/provider": {[]string{"internal/budget", "company", "openai", "secret"},
		"turns, learning and the command line reach a role's models in one way"},
	"internal/work/steps": {[]string{"refusal", "events"}, "runners add steps and the API reads them, so the record takes its stream as an interface"},
	"internal/erasure/blocklist": {[]string{"internal/erasure/finder", "events", "projections", "commands", "internal/fleet/fleetstate"},
		"the ways in and the holders ask it through a function, so it knows none of them"},
	"internal/erasure/dossier": {[]string{"internal/erasure/finder", "events", "internal/job", "internal/fleet/blob", "internal/work/attach"},
		"it writes what a search has found, and reads the stores through functions"},
	"internal/support/texts":  {nil, "the company file and every channel read one catalogue"},
	"internal/erasure/erased": {[]string{"internal/erasure/finder", "events", "broker"}, "what erasures have named follows from the event log alone, on a node and in a replay"},
	"internal/erasure/eraser": {[]string{"internal/erasure/finder", "events", "refusal", "projections", "commands", "broker", "internal/job/approval", "internal/erasure", "internal/fleet/fleetstate", "internal/job", "internal/fleet/peer"},
		"it reaches what a node runs through interfaces, so it knows no store but the streams"},
	"internal/erasure":         {[]string{"events"}, "the views fold erasures and apply their masks, so it belongs to the core"},
	"internal/erasure/finder":  {[]string{"internal/work/mailid", "internal/work/requester", "events", "internal/support/identity", "internal/job"}, "what belongs to a customer follows from the stored messages alone"},
	"internal/fleet/damage":    {[]string{"internal/support/durable"}, "it reads a server's files, and knows no running server"},
	"internal/fleet/resize":    {[]string{"refusal"}, "the next step of a resize follows from the cluster as it is"},
	"internal/fleet/vitals":    {nil, "whether a server is sick follows from what the servers say"},
	"internal/support/durable": {nil, "a file is made to outlast a loss of power in one way"},
	"internal/fleet/follow":    {[]string{"events"}, "every reader catches up with a stream in one way"},
	"internal/fleet/prune":     {[]string{"events"}, "old messages are removed in one way"},
	"internal/fleet/streams":   {[]string{"events"}, "the streams are listed once"},
	"internal/fleet/upgrade": {[]string{"events", "refusal", "aggregates", "projections", "commands", "broker"},
		"raising the level needs the log and the views, and nothing that runs a seat"},
	"internal/fleet/sleep": {[]string{"events", "projections", "commands", "broker"},
		"the event log and the views say whether a seat has work"},
	"internal/fleet/blob":       {[]string{"events", "broker"}, "attachments and sessions are kept in one way, within one total"},
	"internal/channel/callback": {[]string{"events", "company", "internal/channel"}, "it makes one attempt; the outbox retries"},
	"internal/work/attach":      {[]string{"events", "internal/fleet/blob", "internal/job/links"}, "every way in stores a mail's files alike, and knows no runner"},
	"internal/support/spool":    {[]string{"events"}, "exports and backups collect messages in one way, within one limit"},
	"internal/fleet/objects":    {nil, "a store of objects knows nothing of what they contain"},
	"internal/archive":          {[]string{"events", "audit", "internal/fleet/objects"}, "an archive is verified without a fleet"},
	"internal/archive/archiver": {[]string{"events", "audit", "broker", "company", "internal/archive", "internal/fleet/objects"},
		"the archive is written from the event log alone"},
	"internal/archive/evidence": {[]string{"events", "audit", "plain", "roster", "internal/archive", "internal/fleet/objects"},
		"an auditor's questions are answered from the archive alone"},
	"internal/check/archivetrial": {nil, "it tries the archive from outside, and has only tests"},
	"internal/check/damagetrial":  {nil, "it damages the event log's files from outside, and has only tests"},
	"internal/check/hosttrial":    {nil, "it changes a fleet's servers from outside, and has only tests"},
	"internal/check/servicetrial": {nil, "it tries an agent as a service from outside, and has only tests"},
	"internal/backup": {[]string{"internal/job/lost", "internal/erasure/finder", "internal/archive", "internal/fleet/objects", "internal/fleet/fleetstate", "knowledge", "events", "refusal", "aggregates", "audit", "broker", "internal/job", "internal/fleet/peer", "internal/channel", "internal/support/spool", "internal/fleet/blob", "internal/agent/session"},
		"a backup is taken and restored from the log alone, with or without a node"},
	"internal/budget/allowance": {nil, "every channel and every owner of a resource asks the same rule"},
	"internal/budget/parties":   {[]string{"events", "broker", "internal/fleet/fleetstate"}, "it names parties for all channels, and knows none of them"},
	"internal/support/health":   {nil, "every folder may import it, so that failures are reported in one way"},
	"internal/fleet/certs":      {[]string{"reload"}, "the metric, the alarm and config check agree on when a certificate expires"},
	"internal/fleet/alarm":      {[]string{"internal/fleet/certs", "internal/fleet/vitals", "events", "company", "internal/fleet/fleetstate"}, "it is told of failures, and knows nobody who meets them"},
	"internal/fleet/fleetstate": {[]string{"events", "broker"},
		"it stores small values, and knows none of them"},
	"internal/api/signin": {[]string{"events", "company", "internal/fleet/fleetstate", "internal/support/identity"},
		"it says who a person is; the API carries its cookies and enforces her rights"},
	"internal/notify/alert": {[]string{"internal/fleet/alarm", "events", "aggregates", "projections", "internal/budget", "internal/fleet/fleetstate", "internal/job"},
		"it says what to tell, and knows no channel"},
	"part": {[]string{"events", "aggregates", "commands"},
		"the host calls it, and the packages of what a seat has implement it"},
	"tool": {[]string{"events", "refusal"},
		"every kind of runner offers the same tools, and whatever a seat has adds some"},
	"broker":      {[]string{"internal/fleet/resize", "internal/fleet/damage", "internal/fleet/vitals", "internal/support/spool", "events", "refusal", "clock", "reload"}, "everything NATS behind the vocabulary of events; it decides nothing"},
	"examples":    {nil, "files to copy, embedded in the binary"},
	"badgerstore": {[]string{"events", "projections"}, "everything Badger behind the reader interfaces of projections"},
	"handoff": {[]string{"events", "placement", "aggregates", "sagas", "commands", "watchdog"},
		"handoffs are driven through an interface of the host, which they may not reach into"},
	"seat": {[]string{"handoff", "events", "refusal", "placement", "aggregates", "sagas", "projections", "audit", "company", "clock", "watchdog", "commands", "part", "broker", "badgerstore"},
		"the host runs seats; turns come to it through an interface of its own"},
	"secret":                  {[]string{"company"}, "whatever needs a secret, it is read in one way, and no error tells it"},
	"child":                   {nil, "whatever a seat needs programs for, they are started, ended and looked for in one way"},
	"internal/work/requester": {[]string{"events"}, "who asked for a mail follows from the mail and the fleet's key"},
	"internal/work/turnhooks": {[]string{"internal/work/mailid"}, "turn imports it, so a hook can name only types from below turn"},
	"internal/api/apihooks":   {[]string{"internal/fleet/vitals", "internal/api/tokenfiles", "internal/fleet/alarm", "internal/fleet/review", "events"}, "graph imports it, so a hook can name only types from below graph"},
	"internal/work/lane":      {[]string{"events"}, "which conversation runs next follows from the mail that waits"},

	"internal/work/mailcount": {nil, "whether mail is lost follows from positions and times"},
	"turn": {[]string{"internal/work/mailid", "internal/work/mailcount", "internal/agent/service", "internal/work/turnhooks", "internal/model/chatstyle", "internal/model/toolresult", "internal/support/egress", "internal/job/rules", "internal/agent/session", "internal/agent/acp", "internal/work/attach", "internal/model/provider", "internal/work/lane", "internal/support/tracing", "internal/job", "internal/budget", "internal/budget/meter", "child", "gateway", "openai", "events", "refusal", "placement", "aggregates", "sagas", "projections", "audit", "company", "clock", "watchdog", "commands", "part", "tool", "broker", "badgerstore"},
		"a turn asks for admission through an interface; it may not reach into the host"},
	"internal/support/identity": {nil, "who may do what is decided in one place, whichever way they came in"},
	"internal/work/live":        {[]string{"events", "secret", "internal/fleet/peer"}, "previews pass between nodes, and nothing that is true depends on them"},
	"internal/work/intake":      {[]string{"internal/work/mailid", "internal/work/requester", "internal/work/outcome", "events", "company", "projections", "internal/support/identity", "internal/job", "internal/work/live"}, "every API and chat is an adapter over it, so it may know none of them"},
	"internal/api/adapter":      {[]string{"internal/work/outcome", "events", "company", "projections", "internal/support/identity", "internal/work/intake"}, "adapters reach a seat only through the API's rights and limits"},
	"internal/api/chatapi":      {[]string{"internal/work/outcome", "events", "internal/api/adapter", "internal/work/attach", "internal/support/identity", "internal/work/intake"}, "it translates a protocol, and keeps no state"},
	"internal/api/mcpapi":       {[]string{"internal/work/outcome", "events", "internal/api/adapter", "internal/support/identity", "internal/work/intake", "internal/estate/records"}, "it translates a protocol, and can neither decide jobs nor operate"},
	"internal/agent/acp":        {[]string{"internal/budget"}, "it speaks with an agent, and knows neither its process nor its turn"},
	"internal/support/coalesce": {nil, "sharing a read needs nothing of Tenure"},
	"internal/fleet/peer": {[]string{"events", "refusal", "broker"},
		"a request reaches its handler in one way, on this node or another"},
	"internal/job/mirror":          {[]string{"internal/job/forgetext", "events", "secret", "internal/job"}, "it checks and pushes commits, and knows neither sandboxes nor seats"},
	"internal/job/sandbox/wrapper": {nil, "it runs inside a sandbox, and knows only its checkout"},
	"internal/job/sandbox": {[]string{"internal/job/sandbox/wrapper", "internal/job/forge", "internal/job/mirror", "internal/budget", "internal/model/modelproxy", "internal/model/provider", "internal/support/egress", "events", "refusal", "company", "child", "secret", "internal/fleet/peer"},
		"a sandbox outlives turns and tenures, so it may depend on neither"},
	"internal/support/hostlist": {nil, "the company file and the proxy read a role's network in one way"},
	"internal/support/egress": {[]string{"child", "internal/support/hostlist"},
		"turns and sandboxes have the same proxy, so it may know neither"},
	"internal/agent/isolation": {[]string{"internal/fleet/objects", "child", "company", "process/config", "process/statedir"},
		"what a confined program may see follows from the node file and the company alone"},
	"internal/work/flags":        {[]string{"events", "broker"}, "the web chat and the API write the same flags"},
	"internal/work/conversation": {[]string{"internal/work/outcome", "events", "projections", "internal/job", "broker"}, "the list of conversations follows from the streams, a view and the open work, on a node and in a replay"},
	"internal/job":               {[]string{"internal/support/identity", "events", "refusal"}, "how a job changes, and what it owes, follows from its record alone"},
	"internal/support/expr":      {nil, "it knows expressions, and nothing of seats"},
	"internal/job/rules": {[]string{"events", "refusal", "company", "tool", "internal/job/approval", "internal/support/expr"},
		"a node and an audit must come to the same verdict"},
	"internal/job/approval": {[]string{"internal/support/expr", "internal/support/visible", "internal/support/identity", "events", "company", "tool", "internal/job"},
		"the holder and the API must agree on what a revision says about a job"},
	"internal/job/jobhost": {[]string{"internal/fleet/blob", "internal/job/lost", "internal/job/mirror", "internal/budget", "internal/fleet/alarm", "internal/job/rules", "internal/support/identity", "internal/job/approval", "events", "refusal", "company", "commands", "broker", "part", "tool", "turn", "internal/job", "internal/job/sandbox"},
		"jobs are a part of the seat; memory and inboxes come as interfaces"},
	"internal/agent/mcpclient": {[]string{"child", "internal/support/oauth"}, "what became of a request is decided from that request alone, whoever made it"},
	"internal/support/oauth":   {[]string{"secret"}, "MCP servers and mailboxes get their tokens in one way"},
	"internal/support/tracing": {[]string{"secret"}, "spans know names and numbers of the work, and never its content"},
	"servers": {[]string{"internal/agent/rest", "internal/support/charsets", "events", "internal/agent/mcpclient", "internal/support/oauth", "internal/support/tracing", "child", "part", "tool"},
		"a seat's MCP servers come up and go down with it, whoever calls their tools"},
	"internal/support/cron": {nil, "due times are computed in one way, for validation and for firing"},
	"internal/channel/schedule": {[]string{"events", "company", "internal/support/cron"},
		"the scheduler sends ordinary mail, and sees the fleet through an interface of its own"},
	"internal/channel/hook": {[]string{"internal/job/links", "events", "company"},
		"strangers reach this listener, so it can store mail and nothing else"},
	"internal/channel": {[]string{"internal/work/outcome", "internal/job", "internal/job/links", "turn", "events", "company"}, "one outbox serves every channel, and knows none of them"},
	"internal/channel/slack": {[]string{"internal/work/outcome", "internal/job/links", "internal/work/attach", "internal/channel", "turn", "events", "company", "internal/channel/hook"},
		"Slack's events become mail and replies become posts; turns reach it through their hooks"},
	"internal/channel/webchat": {[]string{"internal/work/flags", "refusal", "internal/work/outcome", "events", "company", "projections", "broker", "internal/work/attach", "internal/channel", "internal/channel/hook", "internal/support/identity", "internal/work/intake"},
		"a visitor reaches a seat only through intake, and hears from it only through the outbox"},
	"internal/job/lost": {[]string{"events", "broker", "tool", "internal/job/approval", "internal/fleet/fleetstate"},
		"a restore writes what a holder reads, so it knows neither"},
	"internal/job/links": {[]string{"events"}, "whatever lets text in or out must be able to find a link in it"},
	"internal/notify": {[]string{"internal/fleet/alarm", "internal/support/visible", "internal/work/outcome", "events", "refusal", "company", "internal/job/approval", "internal/channel", "internal/support/identity", "internal/job", "internal/job/links"},
		"it reaches Slack, e-mail and the holders of seats through interfaces"},
	"internal/job/forge":     {[]string{"events", "internal/check/poll"}, "it knows a forge's API, and nothing of seats; only forgetest polls"},
	"internal/job/forgetext": {[]string{"internal/support/visible"}, "it keeps text from acting on a forge, and is pure"},
	"internal/channel/repository": {[]string{"internal/budget", "internal/job/forgetext", "internal/support/visible", "internal/channel", "internal/job", "internal/job/forge", "part", "events", "company"},
		"jobs reach it through jobhost.Issues, and it reads the event log through interfaces"},
	"internal/channel/email": {[]string{"internal/support/charsets", "internal/support/oauth", "internal/job/links", "internal/channel", "internal/work/attach", "commands", "part", "events", "company"},
		"messages become mail and replies become posts; it knows no turn"},
	"internal/budget": {[]string{"events"}, "every node computes the same counters from the same records"},
	"internal/budget/meter": {[]string{"events", "refusal", "internal/budget", "company", "commands", "broker", "openai"},
		"turns, jobs and learning all report to it, so it may know none of them"},
	"recall": {nil, "searching texts needs no idea of where they come from"},
	"gateway": {[]string{"tool"},
		"an agent may call the tools of its turn, whatever they are and whoever runs the turn"},
	"internal/model/answer": {nil, "the node's own client and the proxy of sandboxes count tokens in one way"},
	"internal/model/modelproxy": {[]string{"events", "company", "secret", "internal/budget", "internal/model/answer", "openai"},
		"it runs in a sandbox's keeper, which has no broker"},
	"openai": {[]string{"internal/model/answer", "internal/support/tracing", "recall"},
		"it asks models, and what the answers are for is not its business"},
	"knowledge": {[]string{"events", "recall"}, "what a seat knows is a fold of its rows, and the same wherever it is read"},
	"learning":  {[]string{"events", "knowledge", "recall"}, "what to keep, merge and drop is decided from what a seat knows"},
	"memory": {[]string{"internal/job", "internal/job/rules", "internal/model/provider", "internal/budget/meter", "internal/fleet/peer", "events", "refusal", "aggregates", "company", "clock", "commands", "part", "child", "tool", "turn", "knowledge", "learning", "recall", "openai", "broker"},
		"a seat's memory is told about tenures; it may not reach into the host"},
	"transcript": {[]string{"internal/fleet/peer", "events", "refusal", "projections", "turn", "graph", "broker"},
		"turns write to it through an interface of their own, and the API reads it through one of the API's"},
	"graph": {[]string{"internal/fleet/vitals", "internal/erasure/finder", "internal/fleet/alarm", "internal/api/apihooks", "internal/rehearsal", "internal/work/flags", "internal/model/promptpatch", "internal/channel/dialogue", "internal/job/rules", "internal/work/jobinfo", "internal/work/outcome", "internal/api/companyschema", "internal/work/conversation", "internal/api/adapter", "internal/api/chatapi", "internal/api/mcpapi", "internal/api/signin", "internal/work/attach", "internal/support/identity", "internal/work/intake", "internal/work/live", "internal/work/steps", "internal/job/approval", "internal/work/explain", "internal/support/spool", "internal/estate/records", "internal/support/tracing", "internal/job", "internal/budget", "internal/fleet/posture", "internal/channel/schedule", "events", "refusal", "placement", "aggregates", "sagas", "projections", "audit", "company", "clock", "commands", "knowledge"},
		"the API reads views and sends commands; broker, store and host come as interfaces"},
	"internal/estate/records": {[]string{"events", "refusal"},
		"the rules of tasks, pages and files are pure, and the same for tools, API and command line"},
	"internal/estate": {[]string{"internal/fleet/removed", "events", "refusal", "projections", "company", "commands", "broker", "badgerstore", "tool", "recall", "openai", "knowledge", "plain", "internal/fleet/peer", "internal/estate/records"},
		"it keeps a copy of the shared records and routes calls; it knows no seat's lease or turn"},
	"internal/fleet/posture": {[]string{"events"},
		"a posture is decided from revision numbers alone"},
	"internal/agent/service":  {[]string{"part"}, "it carries lines, and knows no turn"},
	"internal/agent/session":  {[]string{"events", "child", "secret", "internal/fleet/blob"}, "it stores folders, and knows no runner"},
	"internal/job/asktimeout": {[]string{"events", "aggregates", "turn"}, "it finds overdue questions; whoever holds the seat's lease parks them"},
	"internal/fleet/borrow": {[]string{"events", "aggregates", "clock", "commands"},
		"whatever is done for a seat that no node runs, its lease is taken and released in one way"},
	"internal/fleet/settings":  {[]string{"company"}, "a start and an apply compare company files in one way"},
	"internal/api/tokenfiles":  {nil, "it compares what nodes answer, and never sees a token"},
	"internal/fleet/review":    {[]string{"company", "events", "placement", "projections", "refusal", "internal/fleet/settings"}, "it decides from what nodes answer; what a seat needs, the modules know"},
	"internal/agent/preflight": {[]string{"company", "part", "refusal"}, "it knows when a seat is checked; what a seat needs, the modules know"},
	"internal/fleet/removed":   {[]string{"events", "broker", "plain/exit"}, "a server asks before it has a vote, and so before it has views"},
	"internal/fleet/replicas":  {[]string{"broker"}, "a missing replica is found from the streams alone"},
	"internal/channel/integration": {[]string{"events", "refusal", "aggregates", "company", "commands", "duty", "child", "plain", "internal/fleet/peer"},
		"a pass holds a worker lease and runs a program; it runs no seats"},
	"internal/work/mailid":  {[]string{"events"}, "the holder and the API must agree on whose an id is, so it knows neither"},
	"internal/work/outcome": {[]string{"internal/work/mailid", "events", "projections", "internal/job"}, "every interface asks it what became of a mail, so it may know none of them"},
	"internal/work/jobinfo": {[]string{"knowledge", "internal/job/rules", "events", "refusal", "company", "projections", "internal/job", "internal/job/approval", "internal/support/identity", "internal/work/outcome"},
		"the API and the notices both ask it, so it takes what it reads as interfaces"},
	"internal/channel/dialogue": {[]string{"internal/work/outcome", "internal/channel", "internal/job", "company", "events", "projections"},
		"what was said in a conversation follows from recorded facts alone, on a node and in a replay"},
	"internal/work/explain": {[]string{"internal/work/lane", "internal/work/outcome", "events", "projections", "internal/job"},
		"an explanation follows from recorded facts alone, so a node and a replay give the same one"},
	"replay": {[]string{"internal/erasure/erased", "internal/work/conversation", "learning", "aggregates", "broker", "commands", "internal/estate", "internal/channel/integration", "internal/job/jobhost", "internal/budget/meter", "events", "placement", "projections", "audit", "company", "badgerstore", "knowledge", "graph", "roster", "web"},
		"an exported history is read with what nodes read theirs with; nothing of it runs a seat"},
	"metrics": {[]string{"internal/fleet/certs", "internal/fleet/vitals", "internal/fleet/alarm", "internal/budget", "events", "placement", "projections", "seat", "turn"},
		"metrics are told by whoever acts, through the actor's own interface; nobody who acts knows them"},
	"web": {[]string{"events", "placement", "aggregates", "sagas", "projections", "audit", "company", "clock", "commands", "graph"},
		"the console talks to the API and to nothing behind it"},
	"cmd": {[]string{"internal/cli"}, "both import paths of the program are the same command line"},
	"internal/cli": {[]string{"internal/fleet/certs", "internal/work/mailid", "internal/work/outcome", "internal/erasure/finder", "internal/archive", "internal/archive/evidence", "internal/fleet/objects", "internal/rehearsal/cases", "internal/rehearsal", "internal/agent/openapi", "internal/agent/rest", "internal/estate/documents", "internal/work/explain", "internal/api/companyschema", "internal/work/attach", "internal/model/provider", "internal/backup", "internal/estate/records", "graph", "refusal", "internal/channel/schedule", "internal/channel/slack", "audit", "cmd/node/demo", "cmd/node/dev", "company", "events", "graph/client", "lines", "plain", "plain/exit", "process", "process/config", "process/statedir", "replay", "roster", "child", "gateway", "examples", "internal/cli/setup"},
		"a command asks a node or starts one; what a seat, a lease or a broker is, it need not know"},
	"internal/work/preview":     {nil, "every runner reports previews, without knowing who watches"},
	"internal/support/inbound":  {nil, "every listener bounds forms and JSON in one way"},
	"internal/model/modeltext":  {nil, "every folder may import it, so that a model's text is read in one way"},
	"internal/model/chatstyle":  {[]string{"internal/model/toolresult", "events", "knowledge", "openai"}, "it words stored messages, and depends on no turn that runs"},
	"internal/model/toolresult": {[]string{"openai"}, "both styles read a tool's result through it"},
	"internal/model/realmodel":  {nil, "tries real models; it has only tests"},
	"internal/support/platform": {nil,
		"every folder may import it, so that systems are told apart in one way"},
	"internal/fleet/restart": {[]string{"events"},
		"whether a predecessor is dead is decided from its data directory alone"},
	"internal/cli/setup": {[]string{"company", "internal/support/durable", "events", "plain", "plain/exit", "process/config"},
		"writing a fleet's files starts no node"},
	"cmd/node/demo": {nil, "the demo's agents know what every program on a seat knows: the protocol"},
	"cmd/node/dev": {[]string{"broker", "company", "examples", "lines", "graph/client", "process/config", "plain/exit", "plain", "roster", "process", "process/statedir"},
		"a fleet on one machine is nodes that are started, and nothing that a user could not start"},
	"internal/support/plainjson":  {nil, "every folder may import it, so that JSON is left unescaped, and decoded quickly, in one way"},
	"internal/support/lazy":       {nil, "every folder may import it, so that no pattern is compiled when the program starts"},
	"internal/support/noreply":    {nil, "every folder may import it, so that all channels know the same word"},
	"internal/support/shorten":    {nil, "every folder may import it, so that no text is cut inside a character"},
	"internal/support/heaproom":   {nil, "it knows only the runtime"},
	"internal/support/timing":     {nil, "every folder may import it, so that pauses grow in one way"},
	"internal/support/retry":      {[]string{"events"}, "every folder may import it, so that retries are paced in one way"},
	"internal/support/units":      {nil, "every folder may import it, so that durations, sizes and times are parsed in one way"},
	"internal/support/visible":    {nil, "notices and titles spell out the same characters"},
	"internal/support/maildomain": {nil, "the company file and the mailbox know the same public providers"},
	"plain/exit":                  {nil, "all packages that end the program use the same exit codes"},
	"plain":                       {nil, "all packages make text fit to be shown in the same way"},
	"process/statedir":            {nil, "nodes and commands share this folder, and nothing else"},
	"process/config": {[]string{"internal/fleet/objects", "events", "company"},
		"reading, checking or showing a node file starts no node"},
	"graph/client": {[]string{"events", "refusal", "audit", "plain"},
		"a client knows the API and the events, and nothing that runs a node"},
	"roster": {[]string{"internal/fleet/settings", "internal/fleet/upgrade", "events", "refusal", "aggregates", "sagas", "projections", "company", "clock", "commands", "broker", "badgerstore", "plain", "plain/exit"},
		"every node registers its company's mailboxes, whatever runs there"},
	"operate": {[]string{"internal/fleet/resize", "internal/fleet/vitals", "internal/job/approval", "internal/backup", "internal/job", "internal/fleet/upgrade", "internal/fleet/peer", "events", "refusal", "aggregates", "sagas", "projections", "company", "clock", "commands", "broker", "badgerstore", "plain", "duty", "seat", "turn", "memory", "graph", "roster"},
		"an operator's act reaches a seat through the host that has it, from the API or from another node"},
	"internal/rehearsal/cases": {[]string{"internal/channel/email", "events", "company", "plain", "tool", "turn", "internal/rehearsal", "internal/budget", "internal/estate/records", "internal/job", "internal/job/jobhost", "internal/model/toolresult", "internal/work/outcome"},
		"it reads, plays and judges a file, and needs no fleet"},
	"internal/rehearsal": {[]string{"internal/agent/rest", "events", "refusal", "company", "commands", "broker", "projections", "knowledge", "memory", "servers", "tool", "turn", "internal/budget", "internal/job", "internal/estate",
		"internal/budget/meter", "internal/model/provider", "internal/job/jobhost", "internal/job/rules", "internal/channel/webchat", "internal/work/outcome", "internal/work/steps"},
		"it runs the code of a live turn, and knows no host, no inbox and no outbox"},
	"process": {[]string{"internal/support/heaproom", "internal/fleet/sleep", "internal/fleet/certs", "internal/fleet/removed", "internal/work/mailid", "internal/job/lost", "internal/support/durable", "internal/erasure/finder", "internal/job/forge", "internal/job/mirror", "internal/channel/repository", "internal/budget", "internal/agent/service", "internal/api/tokenfiles", "internal/support/spool", "internal/fleet/alarm", "internal/fleet/review", "internal/archive", "internal/archive/archiver", "internal/fleet/objects", "internal/work/turnhooks", "internal/api/apihooks", "internal/rehearsal", "internal/work/flags", "internal/work/conversation", "internal/erasure/erased", "internal/erasure/blocklist", "internal/erasure/dossier", "internal/job/rules", "internal/work/jobinfo", "internal/work/outcome", "internal/support/identity", "internal/budget/parties", "internal/erasure/eraser", "internal/erasure", "internal/notify/alert", "internal/notify", "internal/api/signin", "internal/job/links", "internal/fleet/fleetstate", "internal/channel/email", "internal/channel/webchat", "internal/agent/session", "internal/fleet/blob", "internal/work/attach", "internal/model/provider", "internal/backup", "internal/estate", "internal/estate/records", "internal/support/tracing", "internal/job", "internal/job/jobhost", "internal/budget/meter", "internal/fleet/posture", "internal/channel/integration", "internal/fleet/upgrade", "internal/job/sandbox", "internal/channel/hook", "internal/channel/schedule", "internal/channel/slack", "internal/channel", "events", "refusal", "placement", "aggregates", "sagas", "projections", "audit", "company", "clock", "watchdog", "commands", "part", "broker", "badgerstore", "internal/channel/callback",
		"internal/model/chatstyle", "internal/agent/isolation", "internal/fleet/restart", "internal/job/asktimeout", "internal/fleet/borrow", "internal/agent/preflight", "internal/fleet/replicas", "internal/fleet/peer", "lines", "reload", "duty", "seat", "child", "secret", "tool", "servers", "turn", "transcript", "knowledge", "memory", "gateway", "openai", "graph", "roster", "operate", "metrics", "web", "process/config", "plain/exit", "plain", "process/statedir", "internal/work/intake", "internal/work/live"},
		"a node runs without a command line, and asks no other through its API"},
	"bench":                     {[]string{everything}, "measures whatever there is"},
	"sim":                       {[]string{everything}, "drives whatever there is"},
	"internal/check/compat":     {nil, "runs released builds beside this one; it has only tests"},
	"internal/check/e2e":        {nil, "tests the program from outside, with real processes; it has only tests"},
	"internal/check/containers": {nil, "tries the image, Compose and the chart from outside; it has only tests"},
	"internal/check/launcher":   {[]string{"internal/check/poll"}, "runs any build of the program from outside, for tests and benchmarks"},
	"internal/check/trialsite":  {[]string{"graph/client", "internal/check/launcher", "internal/check/poll"}, "trials use the program from outside, as an operator would"},
	"internal/check/poll":       {nil, "the tests of every package use it"},
	"internal/check/proof":      {nil, "puts faults into the source and runs what must notice; it knows files, not packages"},
	"internal/check/retest":     {nil, "runs go test for the Makefile, and in CI repeats a failed test once"},
	"internal/check/robust":     {[]string{everything}, "breaks whatever there is"},
}

// commandLine are the folders of the program, which may import each other.
var commandLine = []string{"cmd", "internal/cli"}

// nobodyImports are folders that only the outside runs.
var nobodyImports = []string{"cmd", "internal/cli", "bench", "sim", "internal/check/proof", "internal/check/retest", "internal/check/robust"}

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
	{"github.com/nats-io/", []string{"broker", "bench"}, []string{"cmd", "internal/cli", "process", "sim", "internal/check/robust", "internal/check/e2e"}, natsWhy},
	{"github.com/ThreeDotsLabs/watermill", []string{"broker"}, nil, "only broker/ knows watermill: its reordering after a Nack and its lost acks must not leak"},
	{"github.com/minio/highwayhash", []string{"internal/fleet/damage"}, nil, "it is the checksum of NATS's files"},
	{"github.com/dgraph-io/", []string{"badgerstore", "bench"}, nil, "only badgerstore/ knows Badger: rows and checkpoint share one transaction there"},
	{"github.com/segmentio/encoding", []string{"badgerstore"}, nil, "it decodes disposable rows; events and input from outside go through the standard library"},
	{jsonMirror, []string{"internal/support/plainjson", "openai"}, nil, "it stands in for package json only where a fuzz target compares the two"},
	{"github.com/99designs/gqlgen", []string{"graph"}, nil, "GraphQL ends at graph/"},
	{"github.com/vektah/gqlparser", []string{"internal/check", "graph"}, []string{"process", "internal/cli", "internal/check/e2e", "internal/check/compat"}, "GraphQL ends at graph/"},
	{"github.com/coder/websocket", []string{"graph", "internal/channel/slack", "internal/agent/service"}, []string{"process"}, "only the API, Slack's Socket Mode and services speak WebSocket"},
	{"cel.dev/cel-go", []string{"internal/support/expr"}, nil, "the expressions of rules are CEL"},
	{"github.com/hashicorp/golang-lru/v2", []string{"internal/job/forge", "graph", "internal/channel/webchat", "internal/support/expr", "turn", "openai"}, nil, "recent events, addresses, expressions and schemas are kept in memory"},
	{"github.com/golang-jwt/jwt/v5", []string{"internal/job/forge", "internal/channel/webchat"}, []string{"process"}, "sites sign their users in with the libraries that they have, and a GitHub App signs its requests"},
	{"github.com/coreos/go-oidc/v3", []string{"internal/api/signin"}, nil, "ID tokens are checked in one place"},
	{"github.com/spf13/", []string{"cmd", "internal/cli", "process"}, []string{"internal/check/e2e"}, "commands are parsed in cmd/ alone; what a flag says of the node file is decided beside it"},
	{"github.com/mattn/go-isatty", []string{"plain"}, nil, "whether a person reads along is found out in one way"},
	{"github.com/goccy/go-yaml", []string{"company", "cmd", "internal/cli"}, []string{"metrics", "internal/api/companyschema", "internal/check/containers", "internal/check/e2e"}, "YAML is for files that people write: company.yaml and node.yaml"},
	{"github.com/prometheus/", []string{"metrics"}, nil, "what a metric is called is decided in one place; whoever is measured knows an interface"},
	{"github.com/agnivade/levenshtein", []string{"company", "cmd", "internal/cli"}, []string{"internal/check/e2e"}, "did-you-mean is for people who write files and commands"},
	{"golang.org/x/net/idna", []string{"process", "internal/erasure/finder"}, nil, "people write a domain in their own script, and programs send it in ASCII"},
	{"github.com/netresearch/go-cron", []string{"internal/support/cron"}, nil, "its defaults differ from crontab, and are corrected in one place"},
	{"github.com/coder/acp-go-sdk", []string{"internal/agent/acp"}, nil, "only internal/agent/acp speaks the Agent Client Protocol"},
	{"github.com/slack-go/slack", []string{"internal/channel/slack"}, nil, "only internal/channel/slack speaks Slack's Web API"},
	{"github.com/standard-webhooks/", []string{"internal/channel/callback", "internal/channel/hook"}, nil, "deliveries are verified where they arrive"},
	{"github.com/emersion/", []string{"internal/channel/email"}, nil, "only internal/channel/email speaks IMAP and SMTP"},
	{"golang.org/x/net/publicsuffix", []string{"internal/support/maildomain"}, nil, "a robot may change its subdomain, and only the list says where a domain begins"},
	{"golang.org/x/net/http/httpproxy", []string{"internal/support/egress"}, nil, "the proxy of a program reads the node's own as net/http does"},
	{"golang.org/x/net/netutil", []string{"internal/support/egress"}, nil, "it bounds the connections of a program"},
	{"golang.org/x/net/html", []string{"internal/channel/email", "internal/estate/documents"}, nil, "only e-mail and documents come as HTML"},
	{"golang.org/x/text", []string{"internal/rehearsal/cases", "internal/support/charsets", "internal/estate/documents", "internal/work/conversation", "internal/support/visible", "internal/channel/email", "internal/work/attach", "recall"}, []string{"internal/agent/openapi"}, "a search treats equivalent Unicode spellings as equal"},
	{"github.com/blevesearch/", []string{"recall"}, nil, "word breaking and stems are for searching texts, and nothing else reads them"},
	{"github.com/modelcontextprotocol/", []string{"internal/api/mcpapi", "gateway", "servers", "cmd", "internal/cli"}, []string{"turn", "internal/check/e2e"}, "gateway/ speaks MCP with agents, and servers/ with servers; the demo company in cmd/ has one"},
	{"golang.org/x/oauth2", []string{"internal/support/oauth", "internal/api/signin"}, nil, "a node's own tokens are cached and masked in one place; the sign-in takes those of people"},
	{"github.com/yuin/goldmark", []string{"internal/channel/email", "internal/estate/documents", "internal/job/forgetext"}, nil, "e-mail is sent as HTML, documents are split at their headings, and code in a comment is not defused"},
	{"go.opentelemetry.io/", []string{"internal/support/tracing"}, []string{"turn", "process", "internal/cli", "internal/check/e2e"}, "what a span records is decided in one place"},
	{"google.golang.org/protobuf", nil, []string{"internal/cli", "internal/check/e2e"}, "tests read the spans that nodes export"},
	{"github.com/google/jsonschema-go", []string{"turn", "tool"}, []string{"company", "internal/api/companyschema"}, "what a tool's arguments may be is read off their type, once"},
	{"github.com/santhosh-tekuri/jsonschema", []string{"internal/agent/rest"}, nil, "it checks decimal numbers exactly, so that 19.99 is a multiple of 0.01"},
	{"golang.org/x/net/http/httpguts", []string{"internal/agent/rest", "internal/agent/openapi"}, nil, "it says which names net/http takes for a header"},
	{"github.com/getkin/kin-openapi", []string{"internal/job/forge", "internal/agent/openapi"}, nil, "only the import and forgetest read OpenAPI: nodes know the company file alone"},
	{"go.yaml.in/yaml", []string{"internal/agent/openapi"}, nil, "OpenAPI documents are read with the parser that kin-openapi has"},
	{"github.com/JohannesKaufmann/", []string{"internal/estate/documents"}, nil, "documents in HTML become Markdown"},
	{"github.com/andybalholm/cascadia", []string{"internal/estate/documents"}, nil, "it matches the selectors of a document's styles"},
	{"github.com/tdewolff/parse", []string{"internal/estate/documents"}, nil, "it divides a document's styles into tokens"},
	{"github.com/klippa-app/go-pdfium", []string{"internal/estate/documents"}, nil, "only a sync reads PDFs, and never a node"},
	{"github.com/tetratelabs/wazero", []string{"internal/estate/documents"}, nil, "it confines PDFium"},
	{"golang.org/x/mod/sumdb/note", []string{"internal/archive"}, []string{"internal/check/archivetrial"}, "segments are signed and verified in one place"},
	{"github.com/minio/minio-go/", []string{"internal/fleet/objects"}, []string{"internal/check/archivetrial"}, "S3 ends at the store of objects"},
	{"filippo.io/age", []string{"internal/backup", "process"}, []string{"internal/cli", "internal/cli/setup", "internal/check/archivetrial", "internal/check/e2e"}, "only backups are encrypted"},
	{"github.com/google/uuid", append([]string{"company", "internal/archive/evidence"}, shell...), nil, "ids are minted at the edge and travel inside commands; company/ derives an agent's from its name (G1)"},
	{"github.com/klauspost/compress", []string{"broker", "badgerstore", "cmd", "internal/cli", "bench", "internal/agent/session"}, []string{"internal/check/e2e"}, "compression belongs to what stores or ships"},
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
