package subprocess

// Expect says that the program is meant to run between turns: until End returns, Started.Ended passes over it.
func (c *Child) Expect() { c.run.expected.Store(true) }

// Unread reports whether the program is known never to have read the end of its input. Call it after End.
func (c *Child) Unread() bool { return c.unread }
