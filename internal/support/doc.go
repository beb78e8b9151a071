// Package support groups the packages below it, and has no code.
//
// This area owns small tools that know nothing of seats: retries, shortened texts, JSON, units, cron times, identities
// and tracing. Start reading at support/retry. Look here before you write a helper.
package support
