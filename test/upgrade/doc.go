// Package upgrade tests this build against the released ones: their commands, data directories and backups,
// and fleets that mix them. Most tests need builds of the releases from the git history, so `make ci-full ONLY=upgrade`
// runs them. `make test` only opens the data and the backup in testdata/releases, and tests the comparisons.
//
// Only the newest release runs in one fleet with this build. With -short, as in `make ci ONLY=upgrade`, a test that starts
// nodes of one release after another takes only the newest. The schema, the flags and the keys are still checked for every release.
package upgrade
