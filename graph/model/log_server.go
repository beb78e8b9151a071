package model

// LogServer is an embedded server of the event log.
type LogServer struct {
	ID      string `json:"id"`
	Online  bool   `json:"online"`
	Current *bool  `json:"current"` // nil if unknown

	Leads   *bool   `json:"leads,omitempty"`   // nil if unknown, and for a single server
	Problem *string `json:"problem,omitempty"` // nil if it has told of none
}

// DamagedLogServer is an embedded server whose copy may lack records.
type DamagedLogServer struct {
	ID      string `json:"id"`
	Problem string `json:"problem"`
}

// LogReplicas says whether the event log has all its replicas.
type LogReplicas struct {
	Wanted  int  `json:"wanted"`
	Current *int `json:"current"` // nil if unknown

	Voters       *int `json:"voters,omitempty"` // nil if unknown, and with external servers
	VotersOnline *int `json:"votersOnline,omitempty"`
}

// ResizeStep is a step towards another number of servers.
type ResizeStep struct {
	Done  bool   `json:"done"`
	Waits bool   `json:"waits"`
	Step  string `json:"step"`
}
