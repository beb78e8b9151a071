package events

// ModelProviderSpec is the provider that a sandbox's command reaches through its proxy. It names secrets as the nodes
// do, and never holds their values.
type ModelProviderSpec struct {
	Name string `json:"name"`
	API  string `json:"api"`
	// URL is "" for a built-in provider. Its address, and its key unless Key is set, come from the hosting node's environment.
	URL     string            `json:"url,omitempty"`
	Key     string            `json:"key,omitempty"`
	Headers map[string]string `json:"headers,omitempty"`
	// Models are those that the command may ask. The first replaces any other.
	Models []string `json:"models,omitempty"`
}
