package events

// SandboxSpec defines a role's sandbox. A job stores it, so that the sandbox can be polled and stopped after the
// company has changed. It names secrets and never holds their values.
type SandboxSpec struct {
	Command []string          `json:"command"`
	Env     map[string]string `json:"env,omitempty"`
	// Provider is the program that hosts the sandbox; empty for the local provider.
	Provider    []string          `json:"provider,omitempty"`
	ProviderEnv map[string]string `json:"provider_env,omitempty"`
	// Secrets maps the names in Env and ProviderEnv to the names on the nodes.
	Secrets map[string]string `json:"secrets,omitempty"`

	Timeout   Millis `json:"timeout_ms"`    // of one launch
	Keep      Millis `json:"keep_ms"`       // while a question is open
	LostAfter Millis `json:"lost_after_ms"` // without a poll

	// From feature level 5.
	Placement *SandboxPlacement `json:"placement,omitempty"` // nil: a local sandbox runs on the seat's holder, and takes no slot
	Retries   int               `json:"retries,omitempty"`   // launches after a lost one

	// Checkpoint is how often work that is to be pushed is saved. It is 0 without Repository, and may be in a job of release 0.6.0.
	Checkpoint Millis `json:"checkpoint_ms,omitempty"`

	// From feature level 6, and only for a local sandbox.
	Setup []string `json:"setup,omitempty"` // a program that runs before the command
	Cache int64    `json:"cache,omitempty"` // bytes that the role's launches may keep on each node; 0 for no cache

	// The remaining fields restrict a local sandbox.
	User      string  `json:"user,omitempty"`
	Confine   bool    `json:"confine,omitempty"`
	Memory    int64   `json:"memory,omitempty"`
	CPU       float64 `json:"cpu,omitempty"`
	Processes int     `json:"processes,omitempty"`

	// From feature level 6. Nodes below level 7 isolate a sandbox only if Confine is set. Strict also hides the node's working directory.
	// Read are hidden paths that show; each is absolute, or begins with ~/ for the home folder of the node's user.
	Strict bool     `json:"strict,omitempty"`
	Read   []string `json:"read,omitempty"`

	Network *NetworkSpec `json:"network,omitempty"` // nil: it has the node's

	// Model is nil unless the node attaches a model's key for the command, and counts its tokens. It needs Network.
	Model *ModelProviderSpec `json:"model_provider,omitempty"`
	// Repository is nil unless the command runs in a checkout of the role's repository. It needs Network.
	Repository *RepositorySpec `json:"repository,omitempty"`
}

// SandboxPlacement selects the nodes that may host a sandbox. The zero value selects all.
type SandboxPlacement struct {
	Node   string            `json:"node,omitempty"`
	Labels map[string]string `json:"labels,omitempty"`
}

// NetworkSpec gives a program a network of its own.
type NetworkSpec struct {
	Hosts []string `json:"hosts,omitempty"` // that it can reach, as a role's `network` lists them; empty for none
}

// Local reports whether the sandbox runs on a node, and not at a provider.
func (s SandboxSpec) Local() bool { return len(s.Provider) == 0 }
