package subprocess

// Interrupt sends the program SIGINT, which asks it to wind up. Its output can still be read. Call it before End.
func (c *Child) Interrupt() { send(c.pipes.control, newOrder(orderInterrupt, 0)) }
