package program

import "fmt"

// This file says what the node log may have of a program's errors: nothing that the program wrote. See package logsafe.

// Summary implements logsafe.Summarizer.
func (e *FailedError) Summary() string {
	return e.Program + " says that it has failed" + e.advice(e.Why)
}

// Summary implements logsafe.Summarizer.
func (e *ExitError) Summary() string { return e.what() + e.advice() }

// Summary implements logsafe.Summarizer.
func (e *TimeoutError) Summary() string {
	return fmt.Sprintf("%s gave no answer within %v", e.Program, e.After)
}

// Summary implements logsafe.Summarizer.
func (e *ProtocolError) Summary() string { return e.Program + " broke the protocol" }

// Summary implements logsafe.Summarizer. A program that never ran has read no mail.
func (e *StartError) Summary() string { return e.Error() }
