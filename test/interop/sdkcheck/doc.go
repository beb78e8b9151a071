// Package sdkcheck checks package llm and the provider of package modeltest against the makers' Go SDKs. It is a
// module of its own and has only tests, because the SDKs take minutes to compile. Run it with `make ci-full ONLY=sdkcheck`.
//
// It also refuses the names of deprecated and retired models in docs, examples and help texts.
package sdkcheck
