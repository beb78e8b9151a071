// Package node assembles one node and runs it. Read it in this order:
//
//   - given.go: what a node is assembled from. machine.go opens that on a machine; tests and the
//     simulator have it in memory.
//   - node.go: the order in which a node is assembled, and how it runs and stops.
//   - module.go: what a capability can add to a node. Each wire_*.go makes one module.
//   - wire.go: what each module needs of the others, and the order in which they take effect.
//   - worker.go, parts.go and duties.go: the worker, the host and the duties, which run what the modules add.
//   - api.go and agents.go: what the API and the seats' turns read from the node.
//
// A node claims nothing before everything is open. A start that fails leaves nothing behind. At a
// stop, the node gives its seats back while everything else still serves.
//
// Below this package, admin carries out operators' commands, console has the pages for browsers, metrics, otlp and
// transcript show what a node does, and replay serves the API from an exported history.
//
// # Adding a module
//
// A module connects one capability, such as budgets or e-mail, to the node.
//
//  1. Put the capability's decisions into a pure package under aggregates, and its loops into the folder of its job
//     under internal. Keep loops and policy out of this package.
//  2. Write wire_NAME.go here, with one function that returns a module. What a module can add to the node is listed in
//     module.go, and what it can add to every turn in worker.go.
//  3. If your module needs something from another module, take it as an argument. If other modules need something from
//     yours, return it before the module, as wireBudget does. Add no field to [Node]: it has only the core, such as the
//     event log and the host. Read through the packages that the API reads through, such as those of internal/mail, and
//     never through package graph.
//  4. Call the function in wire.go, and put its module into the list there. What modules add to a seat or a turn
//     (parts, tools and wrappers) takes effect in the order of that list.
//  5. To call another node, use a peer.Method, and handle the case that a node of the previous release does not know
//     the method. To act for a seat that no node runs, call borrow.Seat.
//
// # Design choices
//
// A module is a struct of optional fields rather than a set of interfaces, so that all hooks are in one place and a
// misspelled one does not compile. Modules pass values to each other as arguments. If they shared fields of Node, one
// that read a field too early would get nil, and nothing would show who uses what. They are made in one order and take
// effect in another, because some need a module that must take effect after them. Registration from init would make the
// order depend on file names, and one function of plain calls is easier to read than a dependency injection container.
//
// Tests use Badger's own in-memory mode for the views, so there is no second implementation to keep alike.
package node
