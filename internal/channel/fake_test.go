package channel_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/channeltest"
	"github.com/seat-tenure/tenure/internal/config/company"
)

var desk = company.Role{Handle: "desk", Kind: company.Agent}

// fake is the least that a channel needs, and its service.
type fake struct {
	channel.Defaults

	traits channel.Traits
	fail   func(channel.Post) error // before the post takes effect

	mu          sync.Mutex
	keys, texts []string
}

func newFake(resend channel.Resend) *fake {
	return &fake{traits: channel.Traits{Scheme: "fake", Name: "Fake", Resend: resend}}
}

func (f *fake) Traits() channel.Traits { return f.traits }

func (*fake) Audience(_ company.Role, to string) string { return strings.TrimPrefix(to, "fake:") }

func (f *fake) Send(_ context.Context, p channel.Post) (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.fail != nil {
		if err := f.fail(p); err != nil {
			return "", err
		}
	}
	if f.traits.Machine && p.By != "" {
		p.Text = string(p.Completion.Reply)
	}
	if f.traits.Resend != channel.SameID || !slices.Contains(f.keys, p.Key()) {
		f.keys, f.texts = append(f.keys, p.Key()), append(f.texts, p.Text)
	}
	return p.Key(), nil
}

func (f *fake) Find(_ context.Context, p channel.Post) (string, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if slices.Contains(f.keys, p.Key()) {
		return p.Key(), nil
	}
	return "", nil
}

func (f *fake) received() []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.texts)
}

func TestContract(t *testing.T) {
	for name, resend := range map[string]channel.Resend{"may duplicate": channel.MayDuplicate, "same id": channel.SameID, "look up": channel.LookUp} {
		t.Run(name, func(t *testing.T) {
			channeltest.Run(t, func(t *testing.T) channeltest.Subject {
				f := newFake(resend)
				var store func(context.Context, events.Mail) (uint64, error)
				return channeltest.Subject{
					Role: desk, Received: f.received,
					Start: func(_ context.Context, s func(context.Context, events.Mail) (uint64, error)) channel.Channel {
						store = s
						return f
					},
					Say: func(n int) bool {
						_, err := store(t.Context(), events.Mail{Handle: "desk", ID: fmt.Sprint("fake:", n), Baggage: events.Baggage{ReplyTo: "fake:ada"}})
						return err == nil
					},
				}
			})
		})
	}
}

func TestContractForPrograms(t *testing.T) {
	channeltest.Run(t, func(*testing.T) channeltest.Subject {
		f := newFake(channel.SameID)
		f.traits.Machine = true
		return channeltest.Subject{
			Role: desk, To: "fake:shop", Received: f.received,
			Start: func(context.Context, func(context.Context, events.Mail) (uint64, error)) channel.Channel { return f },
		}
	})
}
