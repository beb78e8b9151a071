// Package containers tries the image under podman, the Compose file, and the Helm chart in a cluster. All of it is in its
// tests, which `make interop ONLY=containers` runs.
package containers
