package events

// A Requester is who asked for some work. It is zero for work that nobody asked for, such as a task.
type Requester struct {
	Sender  string `json:"sender,omitempty"`
	Channel string `json:"channel,omitempty"`
	// User is set only if the identity was verified. It is unique only together with Issuer, who verified it.
	User   string `json:"user,omitempty"`
	Issuer string `json:"issuer,omitempty"`
}

// common returns what holds for the work of both requesters.
func (r Requester) common(other Requester) Requester {
	if r.Sender != other.Sender {
		r.Sender = ""
	}
	if r.Channel != other.Channel {
		r.Channel = ""
	}
	if r.User != other.User || r.Issuer != other.Issuer {
		r.User, r.Issuer = "", ""
	}
	return r
}

// WebIssuer is the Issuer of the signed-in users of a seat's web chat.
func WebIssuer(seat string) string { return "web:" + seat }

// TokenIssuer is the Issuer of the users of the token with that name.
func TokenIssuer(name string) string { return "token:" + name }
