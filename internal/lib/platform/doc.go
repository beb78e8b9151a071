// Package platform has the differences between Linux and macOS that several packages share. The build tag
// tenure_portable selects the macOS variants on Linux, so that they can be tested there.
package platform
