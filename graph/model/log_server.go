package model

// LogServer is an embedded server of the event log.
type LogServer struct {
	ID      string `json:"id"`
	Online  bool   `json:"online"`
	Current *bool  `json:"current"` // nil if unknown
}

// LogReplicas says whether the event log has all its replicas.
type LogReplicas struct {
	Wanted  int  `json:"wanted"`
	Current *int `json:"current"` // nil if unknown
}
