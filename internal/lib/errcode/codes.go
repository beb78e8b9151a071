package errcode

// Code is the reason for a refusal. Its meaning never changes.
type Code string

// Codes that operators meet. They are part of the API, and of what nodes say to each other.
const (
	UnknownNode  Code = "UNKNOWN_NODE"  // the log has never had the node
	DepartedNode Code = "DEPARTED_NODE" // the node has left, or is dead
	OwnNode      Code = "OWN_NODE"      // a node cannot be asked to remove itself
	HostsReplica Code = "HOSTS_REPLICA" // the event log needs the node's server

	UnknownSeat   Code = "UNKNOWN_SEAT"   // the company has no agent there
	NotHeld       Code = "NOT_HELD"       // no node holds the seat, or another one than the command names
	OtherTenure   Code = "OTHER_TENURE"   // the seat is held under a later tenure than the command is for
	Moving        Code = "MOVING"         // a handoff of the seat is under way
	NotEligible   Code = "NOT_ELIGIBLE"   // the target may not run the seat, or is not there
	NoRoom        Code = "NO_ROOM"        // the target has its share, and would give the seat back
	AlreadyHere   Code = "ALREADY_HERE"   // the seat runs on that node
	AlreadyFenced Code = "ALREADY_FENCED" // a second fence would push out when a successor may claim

	UnknownMail    Code = "UNKNOWN_MAIL"    // no mail is parked at that position
	NothingParked  Code = "NOTHING_PARKED"  // the seat has no parked mail that is undecided
	AlreadyDecided Code = "ALREADY_DECIDED" // the mail was replayed, and now is to be dropped, or the reverse
	TurnRunning    Code = "TURN_RUNNING"    // the seat is running a turn, and the command would have to wait for its end
	TooLarge       Code = "TOO_LARGE"       // the NATS server takes no message of that size
	Clipped        Code = "CLIPPED"         // the mail was lost, or too large to be kept whole

	UnknownIntegration Code = "UNKNOWN_INTEGRATION" // the company has none of that kind

	SeatPresent    Code = "SEAT_PRESENT" // the company has the seat, so its mailbox stays
	UnknownMailbox Code = "UNKNOWN_MAILBOX"
	AlreadyRetired Code = "ALREADY_RETIRED"
	Retiring       Code = "RETIRING"       // a retirement is under way
	InGrace        Code = "IN_GRACE"       // the seat has not been missing for long enough
	Held           Code = "HELD"           // a node has not let go of the seat
	OlderProtocol  Code = "OLDER_PROTOCOL" // a live node has an older lease protocol
	MailSwapped    Code = "MAIL_SWAPPED"   // MAIL is not the stream that the mailbox was in
)

// Codes about what seats remember.
const (
	NoHolder          Code = "NO_HOLDER"          // no node holds the seat, so none has its memory
	HolderUnavailable Code = "HOLDER_UNAVAILABLE" // the holder does not answer, or has not read the memory yet
	UnknownRow        Code = "UNKNOWN_ROW"        // the seat remembers no such thing
	NoModel           Code = "NO_MODEL"           // the node has no language model, or that does not answer
	NotLearned        Code = "NOT_LEARNED"        // the seat has too many skills, or a person had this one forgotten
)

// Codes of commands between nodes.
const (
	TooLate          Code = "TOO_LATE"          // the sender has given up, or may have
	UnknownCommand   Code = "UNKNOWN_COMMAND"   // the node has no handler of that name
	OtherIncarnation Code = "OTHER_INCARNATION" // the command names another process
	IDReused         Code = "ID_REUSED"         // the id was another command's
	Unreadable       Code = "UNREADABLE"        // the message is not a command
	ReplyUnusable    Code = "REPLY_UNUSABLE"    // done, but the reply is too large or not JSON
	Panicked         Code = "PANICKED"          // the handler panicked, perhaps half done
	Failed           Code = "FAILED"            // the handler returned an error that is not a refusal
)

// Codes of steps that a saga refuses. People see them only in logs.
const (
	NotOpen      Code = "NOT_OPEN"      // the handoff is over, or never was
	NotYours     Code = "NOT_YOURS"     // the step is another process's
	OutOfStep    Code = "OUT_OF_STEP"   // another step comes first
	TooEarly     Code = "TOO_EARLY"     // its deadline is not over
	Released     Code = "RELEASED"      // the seat is on its way to its target
	NotLost      Code = "NOT_LOST"      // the lease is where the handoff has it
	NotReserved  Code = "NOT_RESERVED"  // the lease is free for all, or for another
	NotAbsent    Code = "NOT_ABSENT"    // no sweep has seen the seat missing
	NotRetiring  Code = "NOT_RETIRING"  // the mailbox's deletion has not begun
	BadArguments Code = "BAD_ARGUMENTS" // of a tool that a turn calls
	OnRecord     Code = "ON_RECORD"     // an earlier attempt at the work made the call, or may have
	ManyCalls    Code = "MANY_CALLS"    // the turn has made as many calls that reach outside as one may
)
