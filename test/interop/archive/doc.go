// Package archive tries the archive and scheduled backups with real nodes, through the program's commands. It has
// only tests, which are skipped unless they are given a program. `make interop ONLY=archive-folder` runs them with folders, and
// `make interop ONLY=archive` with SeaweedFS.
package archive
