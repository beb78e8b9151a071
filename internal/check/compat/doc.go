// Package compat tests this build against the released ones: their Go API, commands and data directories,
// and fleets that mix them. It builds the releases from the git history, so `make compat` runs it, and
// `make test` only tests its comparisons.
//
// With -short, only the newest release runs in one fleet with this build. All other checks still cover every release.
package compat
