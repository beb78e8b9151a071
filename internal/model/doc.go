// Package model groups the packages below it, and has no code.
//
// This area owns the way from a role to its language models, and the fake models that tests use. Start reading at
// model/provider.
package model
