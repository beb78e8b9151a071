// Package email tries real nodes against Dovecot and Mailpit. All of it is in its tests: `make ci-full ONLY=mail` runs those of the
// channel, and `make ci-full ONLY=shop` plays a day of examples/shop.
package email
