package runners

// ToolKinds are the kinds of tool in the Agent Client Protocol, which runner.permit lists.
var ToolKinds = []string{"read", "search", "edit", "delete", "move", "execute", "fetch", "think", "switch_mode", "other"}
