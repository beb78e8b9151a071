// Package interop tries real nodes against Dovecot and Mailpit. All of it is in its tests, which `make mail` runs.
package interop
