package model

// Caller is who asks. It is not generated, because the list of its seats would make the released struct incomparable.
type Caller struct {
	// Name of the token, or handle of the person, as the log keeps it with each act.
	Name string `json:"name"`
	// What it allows.
	Role Role `json:"role"`
}
