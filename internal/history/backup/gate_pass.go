package backup

import "context"

// Pass calls write once the gate is open. It is for writes that do not go through a GatedLog.
func (g *Gate) Pass(ctx context.Context, write func() error) error {
	if err := g.enter(ctx); err != nil {
		return err
	}
	defer g.leave()
	return write()
}
