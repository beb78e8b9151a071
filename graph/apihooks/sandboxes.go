package apihooks

// A SandboxHost is a live node that runs seats, with its slots for placed sandboxes.
type SandboxHost struct {
	Node   string
	Closed string // why it takes no new sandbox, or ""

	Answered    bool // otherwise the fields below are unknown
	Slots, Free int
	Jobs        []HostedJob
}

// A HostedJob is a job that has a slot.
type HostedJob struct{ Seat, Job string }
