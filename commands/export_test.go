package commands

import "github.com/seat-tenure/tenure/events/level"

// Log is the log that every command writes through.
func (s *Shell) Log() Log { return s.log }

// ForgetFloor lets a test find events above the shell's level, also while no level above the floor has any.
func (s *Shell) ForgetFloor() { s.known.level = level.Base }
