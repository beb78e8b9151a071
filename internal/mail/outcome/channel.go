package outcome

// WithStranger reports whether the customers of a channel get only what is posted to them.
func WithStranger(channel string) bool {
	return channel == "web" || channel == "email" || channel == "slack" || channel == "repository"
}
