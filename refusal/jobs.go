package refusal

// Codes about jobs.
const (
	UnknownJob Code = "UNKNOWN_JOB" // no job has that id, or its record has expired
	WrongState Code = "WRONG_STATE" // the job is not waiting for that decision
)
