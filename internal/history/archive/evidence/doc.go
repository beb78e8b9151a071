// Package evidence answers an auditor's questions from an archive alone: whether its history is legal, which calls a
// seat made, and what a chapter has.
//
// Every answer rests on segments that package archive has verified. No function keeps an archive's events in memory.
package evidence
