// Package noreply recognizes the word NO_REPLY, with which an agent chooses to send nothing.
package noreply

import "github.com/seat-tenure/tenure/internal/lib/lazy"

var alone = lazy.Regexp(`(?i)^[^\pL\pN]*no(\\?_|[ -])reply[^\pL\pN]*$`)

// Alone reports whether a text is only that word, in any spelling and with any quotes or Markdown around it.
func Alone(text string) bool { return alone.MatchString(text) }
