package job

// An Assignment is what a launch needs if its work is to be pushed.
type Assignment struct {
	// These are stored in the job's events.JobPush.
	Ref         string // of the branch
	Base        string
	Attachments bool

	// These are not stored. The command reads Background and Notes before the job's brief.
	Background string // the issue and its comments
	Notes      string // what Tenure itself tells the command
	Subject    string // see sandbox.Input
}
