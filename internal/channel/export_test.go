package channel

var (
	WithoutLinks   = withoutLinks
	SpeaksForAgent = Post.speaksForAgent
)

// OutboxWithAnEmptyPost returns an outbox in the moment in which it lists a post that has no parts.
func OutboxWithAnEmptyPost() *Outbox { return &Outbox{posting: map[string]*task{"empty": {}}} }
