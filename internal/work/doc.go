// Package work groups the packages below it, and has no code.
//
// This area owns a message from its arrival to its result: intake, lanes, previews, the record of its turn, and what
// became of it. Start reading at work/intake.
package work
