package hook

import (
	"context"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	minSecret     = 16 // bytes, as for the API's tokens
	promptGuesses = 10 // wrong proofs a second that are answered at once
	guessDelay    = time.Second
)

// warnIfShort logs once per secret that it can be guessed. It is not refused, because its sender would be cut off.
func (s *Receiver) warnIfShort(route Route, secret string) {
	for line := range strings.Lines(secret) {
		if n := len(strings.TrimSpace(line)); n == 0 || n >= minSecret {
			continue
		}
		if _, warned := s.short.LoadOrStore(route.Secret, true); !warned {
			s.deps.Log.Warn("hook_secret_short", "hook", route.Label, "secret", route.Secret,
				"do", "replace it with one of at least 16 bytes, such as from `openssl rand -hex 32`; a short one can be guessed")
		}
	}
}

// delayGuess holds back the answer to a wrong proof while there are many. Right ones are never delayed, or a stranger
// could stop the deliveries.
func (s *Receiver) delayGuess(ctx context.Context) {
	if !s.guesses.Allow() {
		retry.Sleep(ctx, guessDelay)
	}
}
