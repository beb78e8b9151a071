package servers

import "github.com/seat-tenure/tenure/tool"

// Listed returns the tools that a seat's next turn would get, as far as they are known now. Unlike Tools, it waits for
// nothing and replaces no servers, so it is safe while a turn runs. It does not keep the servers either, so a call may fail.
func (s *Servers) Listed(handle string) []tool.Tool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if st := s.seats[handle]; st != nil {
		return st.listed
	}
	return nil
}
