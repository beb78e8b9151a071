// Package e2e tests the program from outside, with real processes. It has only tests.
package e2e
