// Package inbox tells what a seat has done with its mail: what waits, what runs, and what is not recorded as done. The
// views keep no waiting mail, so that is read from the leaders of MAIL and CURSOR.
package inbox
