// Package email tries real nodes against Dovecot and Mailpit. All of it is in its tests: `make mail` runs those of the
// channel, and `make shop` plays a day of examples/shop.
package email
