// Package jobstore reads jobs from the event log, for the API, for replays and for the holders of seats. It needs no holder, and
// writes nothing. Package jobhost changes jobs.
package jobstore
