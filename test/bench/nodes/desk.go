package nodes

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"strings"
	"time"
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

// Archiving returns the desk with the archive on, as a variant. Its round fails unless calls reach the archive.
func (d Desk) Archiving(name string) System {
	return System{Name: name, Variant: true, Start: func(ctx context.Context, dir string, servers int) (*Serving, error) {
		archive, err := NewArchive(ctx, d.Program, dir)
		if err != nil {
			return nil, err
		}
		const tick = 5 * time.Second // far below the default, so that even a short slot pays for writing segments
		system := fleetSystem(name, d.Program, d.Profiles, d.Company+"\narchive: {}\n", d.post(false), archive.NodeFlags(tick)...)
		s, err := system.Start(ctx, dir, servers)
		if err != nil {
			return nil, err
		}

		ready := time.Now() // earlier calls are not those of a workload
		s.Check = func(ctx context.Context) error { return archive.AwaitCalls(ctx, Seat(0), ready, 1) }

		return s, nil
	}}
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
