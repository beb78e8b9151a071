// Package recorder has only tests, which record shop.jsonl and silent-node.jsonl in testdata/histories, and the live answers beside them:
//
//	TENURE_RECORD=1 go test -count=1 ./test/sim/recorder && make golden
//
// Three whole nodes run examples/shop on simulated time, with their broker in memory. The model, Slack, the mail
// provider, the shop and the sandboxes are stand-ins. Every event is written by the product; ids differ each time.
package recorder
