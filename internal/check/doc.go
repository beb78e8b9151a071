// Package check groups the packages below it, and has no code.
//
// This area owns the tests of the project as a whole: its layout, its compatibility, and its behaviour under faults.
// Start reading at check/archtest.
package check
