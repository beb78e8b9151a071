package streams

import "github.com/seat-tenure/tenure/events"

// A Place is a kind of customers' data that an erasure counts. The names are stored in events.
type Place = string

// The places, in the order of a receipt.
const (
	Memory      Place = "memory"      // rows, each with its old versions
	Records     Place = "records"     // turns with a record
	Sessions    Place = "sessions"    // of coding agents
	Attachments Place = "attachments" // mails with files
	Waiting     Place = "waiting"     // mail
	Parked      Place = "parked"      // mail
	Jobs        Place = "jobs"
	Answers     Place = "answers"     // jobs with a person's words, which are blanked
	WebChats    Place = "web_chats"   // transcripts
	Flags       Place = "flags"       // marks and notes on replies
	Completions Place = "completions" // masked, not removed
)

// Places says what each place counts, for people.
var Places = []struct {
	Name Place
	What string
}{
	{Memory, "rows of memory, with their old versions"},
	{Records, "records of turns"},
	{Sessions, "sessions, with their working folders"},
	{Attachments, "mails with attachments"},
	{Waiting, "mails in inboxes"},
	{Parked, "parked mails"},
	{Jobs, "jobs"},
	{Answers, "jobs with her answers or reasons, blanked"},
	{WebChats, "transcripts of web chats"},
	{Flags, "marks and notes on replies"},
	{Completions, "completions, masked"},
}

// CompletionDays is how long WORK keeps a message.
const CompletionDays = 7

// A Fate is what an erasure does about a place.
type Fate int

// The fates. Zero is none, so that every holding must choose.
const (
	Clean     Fate = iota + 1 // it holds no customers' content
	Removed                   // what is found there is deleted
	Masked                    // it stays on disk, but no answer, export or new backup shows it
	Unreached                 // it stays as it is
)

// A Holding says what a stream or another place holds of customers, and what becomes of that.
type Holding struct {
	Place string
	Fate  Fate
	What  string // it may hold
	Found string // how an erasure finds it, if it does
	Stays string // how long, or how to remove it, unless it is Clean or Removed
}

// Holdings lists where customers' data lives. Every stream needs an entry. Receipts quote what is Masked or Unreached.
var Holdings = []Holding{
	{string(events.StreamFleet), Masked, "reasons for replaying or dropping parked mail, and error texts that release 0.6.0 wrote", "by mail", "for good"},
	{string(events.StreamCursor), Masked, "the error texts of a seat's newest failed attempts", "by position in MAIL", "until the seat completes another turn"},
	{string(events.StreamWork), Masked, "replies, senders, conversations and reply addresses", "by mail and chain", "7 days"},
	{string(events.StreamDead), Removed, "parked mail", "by sender, conversation and chain", ""},
	{string(events.StreamMail), Removed, "waiting mail", "by sender, conversation and chain", ""},
	{string(events.StreamMemories), Removed, "rows of memory, calls and jobs", "by scope, work and chain", ""},
	{string(events.StreamUsage), Clean, "counts by seat", "", ""},
	{string(events.StreamEstate), Unreached, "shared tasks, pages and files", "", "until they are deleted; `tenure search` finds them"},
	{string(events.StreamVectors), Unreached, "embeddings of shared tasks and pages", "", "as long as those"},
	{string(events.StreamTurns), Removed, "records of turns", "by work and chain", ""},
	{string(events.StreamBlobs), Removed, "attachments and sessions", "by mail and conversation", ""},
	{string(Chats), Removed, "transcripts of web chats, and marks and notes on replies", "by sender, conversation and mail", ""},

	{"views", Removed, "each node's copy of completions and parked mail", "by folding erasure-found, also after downtime", ""},
	{"conversation index", Removed, "the names and texts that a node searches", "by work, mail and chain, also after downtime", ""},
	{"transcripts", Removed, "what agents wrote, for `tenure seat logs`", "by seat and mail", ""},
	{"kept programs", Removed, "what an agent's program has in its memory and its folders between turns", "by seat", ""},
	{"caches", Removed, "what the sandboxes of a role share", "by seat, also after downtime", ""},
	{"data files", Masked, "bytes of deleted records in the files of brokers and views", "", "until those are compacted, or replaced by restoring a new backup"},
	{"estate copies", Unreached, "each data node's copy of shared tasks, pages and files", "", "as long as those"},
	{"shared memory", Unreached, "memory without a scope, into which turns of several customers were merged", "", "until `tenure memory forget`"},
	{"mentions", Unreached, "other people's messages that name the customer in their text, To or Cc", "", "until those are erased or expire"},
	{"quotes", Unreached, "what an agent repeated about the customer to somebody else in the same conversation or memory scope", "", "until that person or conversation is erased; the seat's memory keeps it after the turn's record expires"},
	{"totals", Unreached, "what a verified user's calls add up to under a rule with a total, by a digest of the id", "", "until a node holds the seat a day after the total's period"},
	{"blocks", Unreached, "a keyed digest of a sender who is or was blocked", "", "for good; the block stays in force until `tenure sender unblock`"},
	{"mail ids", Unreached, "the ids that senders gave their mail", "", "7 days; for good if the mail was skipped or parked"},
	{"seat folders", Unreached, "a role's dir, the folder of a seat with the memory scope seat or with multiplex, and files that agents wrote under release 0.6.0", "", "until they are deleted on the nodes"},
	{"backups", Unreached, "backups and exports that were made before", "", "until they are deleted; repeat the erasure after a restore"},
	{"channels", Unreached, "messages in Slack and in mailboxes, a repository's comments, commits and clones, and what callbacks delivered", "", "until they are deleted there"},
	{"services", Unreached, "what agents' services, MCP servers, sandboxes and model providers were sent", "", "as long as they keep it"},
	{"logs", Unreached, "node logs of the level debug or of release 0.6.0, and traces with content", "", "as long as your collectors keep them"},
}
