package nodes

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"strings"
)

// A Desk is Tenure with a company whose seat Seat(0) answers customers. Each conversation has a sender of its own.
type Desk struct {
	Program, Profiles string // as for Multiplexed
	Company           string // the text of its file
	LastWord          string // of every reply that is whole
}

// System returns the desk under that name. With previews, customers read their replies while those are written.
func (d Desk) System(name string, previews bool) System {
	return fleetSystem(name, d.Program, d.Profiles, d.Company, d.post(previews))
}

func (d Desk) post(previews bool) poster {
	how := "wait=50s"
	if previews {
		how = "stream=true"
	}
	return func(ctx context.Context, n *node, client *http.Client, conversation, id, body string) error {
		url := fmt.Sprintf("%s/seats/%s/mail?%s&conversation=%s&from=%[4]s", n.api.Addr(), Seat(0), how, conversation)
		answer, err := roundTrip(ctx, client, url, n.api.Token, id, body)
		before, completion, _ := bytes.Cut(answer, []byte(`"completion":{`))
		switch {
		case err != nil:
			return err
		case !bytes.Contains(completion, []byte(d.LastWord)):
			return fmt.Errorf("mail %s got no whole reply: %s", id, answer)
		case previews && !strings.HasPrefix(id, readyID) && !bytes.Contains(before, []byte("event: text")): // those end too soon for one
			return fmt.Errorf("mail %s got no preview: %s", id, answer)
		}
		return nil
	}
}
