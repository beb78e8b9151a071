package commands

// Log is the log that every command writes through.
func (s *Shell) Log() Log { return s.log }
