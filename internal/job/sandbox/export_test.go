package sandbox

import (
	"io"

	"github.com/seat-tenure/tenure/internal/agent/llm/modelproxy"
)

// ParsePoll parses a provider's answer to poll.
func ParsePoll(out []byte, secrets ...string) (Status, error) {
	return parseResponse("poll", out, newRedactor(secrets))
}

// Tail returns what is kept of output that is written in chunks.
func Tail(size int, secret string, chunks []string) string {
	t := newRedactor([]string{secret}).tail(size)
	for _, c := range chunks {
		t.Write([]byte(c))
	}
	return t.String()
}

// KeeperEnv returns the environment of a keeper whose repository has that secret.
func KeeperEnv(secret string) []string {
	return launchPlan{Checkout: &checkoutPlan{Secret: secret}}.keeperEnv()
}

// ModelNames returns the variables that tell a command which models to ask.
var ModelNames = modelNames

// LaunchPlan and Inherited tell what a command gets of the node's environment.
type LaunchPlan = launchPlan

var Inherited = launchPlan.inherited

// StepLog returns the two ends of a keeper's log of steps.
func StepLog(to io.Writer, secrets ...string) (add func(modelproxy.Step), closeLog func()) {
	l := newStepLog(to, newRedactor(secrets).hide)
	return l.add, l.close
}

// SweepCaches is what a node does by itself when a launch has ended, and every few minutes.
var SweepCaches = (*Local).sweepCaches

// RemoveCachesWith replaces the function that deletes a cache.
func RemoveCachesWith(l *Local, remove func(string)) { l.caches.remove = remove }

// Measure returns an error unless a folder fits into a size.
var Measure = measure
