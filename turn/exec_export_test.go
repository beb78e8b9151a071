package turn

// Router is the router of a multiplexed program, for its fuzz test.
type Router struct {
	router
	routes map[string]*route
}

// The bounds of a turn's queue.
const (
	MaxQueued      = maxQueued
	MaxQueuedBytes = maxQueuedBytes
)

func NewRouter(runs ...string) *Router {
	r := &Router{routes: map[string]*route{}}
	for _, run := range runs {
		r.routes[run] = r.open(run)
	}
	return r
}

// Route reports whether a line is for no running turn, and whether it ends the program.
func (r *Router) Route(line []byte) (stray, fatal bool) {
	s := r.route(line)
	return s != nil, s != nil && s.fault != nil
}

// Take empties a turn's queue. A wrong line has no type.
func (r *Router) Take(run string) (lines []Line, over bool) {
	for l, ok := r.next(r.routes[run]); ok; l, ok = r.next(r.routes[run]) {
		lines, over = append(lines, l.Line), l.last
	}
	return lines, over
}
