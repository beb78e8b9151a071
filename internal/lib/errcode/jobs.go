package errcode

// Codes about jobs.
const (
	UnknownConversation Code = "UNKNOWN_CONVERSATION" // nothing is kept of it
	NoReplyAddress      Code = "NO_REPLY_ADDRESS"     // no mail of the conversation says where a reply goes

	UnknownJob Code = "UNKNOWN_JOB" // no job has that id, or its record has expired
	JobsRemain Code = "JOBS_REMAIN" // a retirement could not wind up all jobs of the seat, and kept its mail
	WrongState Code = "WRONG_STATE" // the job is not waiting for that decision
	Denied     Code = "DENIED"      // the seat's rules forbid the call
)
