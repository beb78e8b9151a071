// Package upgrade tests this build against the released ones: their Go API, commands and data directories,
// and fleets that mix them. It builds the releases from the git history, so `make compat` runs it, and
// `make test` only tests its comparisons.
//
// With -short, only the newest release runs in one fleet with this build, and a test that starts nodes of one release
// after another takes only the newest. The Go API, the schema, the flags and the keys are still checked for every release.
package upgrade
