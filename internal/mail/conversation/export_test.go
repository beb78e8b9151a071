package conversation

// Limit sets how many conversations the index holds at most.
func (x *Index) Limit(conversations int) { x.maxHeads = conversations }

// Reframe decodes the first entry of a file, and encodes it again.
func Reframe(file []byte) (again []byte, ok bool) {
	s, ok := unframe(file)
	if !ok {
		return nil, false
	}
	e := s.decode()
	e.text, e.Handle = string(s.text()), s.handle()
	return frame(nil, e.encode()), true
}

// Frame gives bytes the length and the checksum of an entry.
func Frame(entry []byte) []byte { return frame(nil, entry) }

// Shortcut has the completions that a view has decoded.
type Shortcut = decoded

// Its methods.
var (
	AddTo    = (*decoded).add
	TakeFrom = (*decoded).take
)
