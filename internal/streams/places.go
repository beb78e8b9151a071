package streams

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
	WebChats    Place = "web_chats"   // transcripts
	Completions Place = "completions" // masked, not removed
)
