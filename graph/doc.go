// Package graph is the API of a node: GraphQL over POST /graphql, and /health,
// /ready, /query/fleet and /events beside it.
//
// Guarantees. All fields of one query are answered from one snapshot of the read model.
// If the node cannot know something, it answers with the state UNKNOWN or an error with
// the code UNAVAILABLE, never with an empty list or null (M5). Every error carries a
// code; what went wrong inside is logged and not shown. Body, tokens, depth, cost,
// time, waiting callers and open exports are bounded by the constants of limits.go. On
// a loopback address a web page of another origin can neither read nor write, and a
// name that was pointed at the loopback address is refused unless Deps.Hosts lists it.
//
// Not guaranteed. A query decides nothing: its answer may be old when it arrives. A
// mutation whose answer was lost may have happened. A caller can repeat sendMessage
// with its own id, because the seat works on each id only once.
//
// Concurrency. The handler serves any number of requests at once. Everything in
// Deps must be safe for that, except a projections.Reader, which is used by one
// goroutine at a time. Serve owns every goroutine it starts.
//
//	handler := graph.New(graph.Deps{Node: "node-0", Views: store, ...})
//	err := graph.Serve(ctx, listener, handler)
//
// Below this package, client calls the API, chatapi and mcpapi serve it in other people's protocols, and signin lets
// people sign in to the console.
//
// # Adding a query and its verb
//
// A command has the form `tenure NOUN VERB`, as in `tenure saga ls`, and gets its answer from a GraphQL field.
//
//  1. Add the field, with a description, to schema.graphql, and run `make generate`.
//  2. Write the resolver in the file here that is named for the noun. It reads its data through a field of [Deps], and
//     takes the current time from Deps.present. On a node, the api function of a module sets that field. In a replay,
//     which answers from an exported history, internal/node/replay/readers.go sets it. If an export cannot answer the
//     query, list it with the reason in test/replaytest.
//  3. If the field returns a list or reads the event log, give it a cost in cost.go. For a mutation, name the role that
//     a token needs in roles.go and in docs/reference/http.md. Say in rights.go or rights_fields.go which callers with
//     narrow rights may use the field. For a new HTTP route, add requests to internal/node/rights_matrix_test.go. `make
//     golden` then shows which callers are allowed.
//  4. Add the verb to cmd/node/cli/NOUN_cmd.go, with an example. Send the query with askNode, and build the answer's
//     type from the types in graph/model, as saga_cmd.go does. Treat new nested fields as optional, because a node of
//     the previous release leaves them out. List the command in replay_reads_test.go, and also in queries_test.go if it
//     changes something.
//  5. Run `make golden` to update docs/reference/cli.md.
package graph
