package duty

// What becomes of mail for handles that the company never had.
const (
	MaxStrange  = maxStrange
	StrangeKept = strangeKept
)
