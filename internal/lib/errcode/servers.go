package errcode

// Codes about the servers of the event log.
const (
	UnknownServer Code = "UNKNOWN_SERVER"  // the cluster has no such member
	ServerOnline  Code = "SERVER_ONLINE"   // only a dead server can be removed
	TooFewServers Code = "TOO_FEW_SERVERS" // fewer servers are online than the log has replicas
	NoQuorum      Code = "NO_QUORUM"       // no majority of the servers is online
	ServerUnfit   Code = "SERVER_UNFIT"    // it cannot lead: it is offline, behind, damaged or slow
	NotEmbedded   Code = "NOT_EMBEDDED"    // this node hosts no server
)
