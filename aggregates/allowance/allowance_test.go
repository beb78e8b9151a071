package allowance_test

import (
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/allowance"
)

var (
	visitor = allowance.Party{Kind: allowance.Address, Seat: "desk", ID: "a"}
	user    = allowance.Party{Kind: allowance.User, Seat: "desk", ID: "u"}
	site    = allowance.Party{Kind: allowance.Token, Seat: "desk", ID: "site"}
)

// most returns how much a request may ask for, up to one more than the capacity.
func most(p allowance.Policy, r allowance.Request) int64 {
	allowed, refused := int64(0), r.Capacity+2
	for refused-allowed > 1 {
		r.More = (allowed + refused) / 2
		if p.Check(r) == nil {
			allowed = r.More
		} else {
			refused = r.More
		}
	}
	return allowed
}

func TestHowMuchAPartyGets(t *testing.T) {
	const unlimited = -1
	office := allowance.Policy{Limits: allowance.Limits{Budget: 50, Jobs: 100, Files: 1 << 30, Connections: 1000}}
	for name, c := range map[string]struct {
		allowance.Policy
		allowance.Request
		want int64
	}{
		"a fifth of the turns":               {allowance.Policy{}, allowance.Request{Party: visitor, Resource: allowance.Turns, Capacity: 500}, 100},
		"less what it has used":              {allowance.Policy{}, allowance.Request{Party: visitor, Resource: allowance.Turns, Capacity: 500, Own: 99}, 1},
		"a conversation under a small cap":   {allowance.Policy{}, allowance.Request{Party: visitor, Resource: allowance.Turns, Capacity: 100}, 40},
		"a tiny cap binds by itself":         {allowance.Policy{}, allowance.Request{Party: visitor, Resource: allowance.Turns, Capacity: 40}, unlimited},
		"a cap of zero makes mail wait":      {office, allowance.Request{Party: visitor, Resource: allowance.Turns}, unlimited},
		"tokens":                             {allowance.Policy{}, allowance.Request{Party: user, Resource: allowance.Tokens, Capacity: 2e6}, 4e5},
		"a dollar at least":                  {allowance.Policy{}, allowance.Request{Party: user, Resource: allowance.USD, Capacity: 3e6}, 1e6},
		"the largest cap":                    {allowance.Policy{}, allowance.Request{Party: user, Resource: allowance.Tokens, Capacity: 1e18}, 2e17},
		"jobs":                               {allowance.Policy{}, allowance.Request{Party: visitor, Resource: allowance.Jobs, Capacity: 500}, 20},
		"files":                              {allowance.Policy{}, allowance.Request{Party: visitor, Resource: allowance.Files, Capacity: 5 << 30}, 256 << 20},
		"a full message in a smaller store":  {allowance.Policy{}, allowance.Request{Party: visitor, Resource: allowance.Files, Capacity: 2 << 30}, 200 << 20},
		"a fifth of a small store":           {allowance.Policy{}, allowance.Request{Party: visitor, Resource: allowance.Files, Capacity: 100 << 20}, 20 << 20},
		"connections":                        {allowance.Policy{}, allowance.Request{Party: visitor, Resource: allowance.Connections, Capacity: 4096}, 100},
		"an office's turns":                  {office, allowance.Request{Party: visitor, Resource: allowance.Turns, Capacity: 500}, 250},
		"an office's jobs":                   {office, allowance.Request{Party: visitor, Resource: allowance.Jobs, Capacity: 500}, 100},
		"an office's files":                  {office, allowance.Request{Party: visitor, Resource: allowance.Files, Capacity: 5 << 30}, 1 << 30},
		"an office's chats":                  {office, allowance.Request{Party: visitor, Resource: allowance.Connections, Capacity: 4096}, 1000},
		"begun work gets half as much again": {allowance.Policy{}, allowance.Request{Party: visitor, Resource: allowance.Turns, Capacity: 500, Begun: true}, 150},
		"but half of what is left":           {allowance.Policy{Limits: allowance.Limits{Budget: 80}}, allowance.Request{Party: visitor, Resource: allowance.Turns, Capacity: 500, Begun: true}, 450},
		"anonymous parties leave room":       {allowance.Policy{}, allowance.Request{Party: visitor, Resource: allowance.Turns, Capacity: 500, Pool: 390}, 10},
		"so do e-mail senders":               {allowance.Policy{}, allowance.Request{Party: allowance.Parse("sender:desk:s"), Resource: allowance.Turns, Capacity: 500, Pool: 390}, 10},
		"less if only operators need it":     {allowance.Policy{}, allowance.Request{Party: visitor, Resource: allowance.Turns, Capacity: 500, Pool: 390, Sole: true}, 85},
		"also if one party may have more":    {allowance.Policy{Limits: office.Limits, Anonymous: 10}, allowance.Request{Party: visitor, Resource: allowance.Turns, Capacity: 500}, 50},
		"none if the role says so":           {allowance.Policy{Anonymous: 100}, allowance.Request{Party: visitor, Resource: allowance.Turns, Capacity: 500, Pool: 499}, 100},
		"users take half of that room":       {allowance.Policy{}, allowance.Request{Party: user, Resource: allowance.Jobs, Capacity: 500, Pool: 445}, 5},
		"however little anonymous ones get":  {allowance.Policy{Anonymous: 2}, allowance.Request{Party: user, Resource: allowance.Jobs, Capacity: 500, Pool: 250}, 5},
		"the company's own work":             {office, allowance.Request{Resource: allowance.Jobs, Capacity: 500, Pool: 499}, unlimited},
		"a token":                            {office, allowance.Request{Party: site, Resource: allowance.Turns, Capacity: 500}, unlimited},
		"a small share is one at least":      {allowance.Policy{Limits: allowance.Limits{Budget: 1}}, allowance.Request{Party: visitor, Resource: allowance.Turns, Capacity: 50}, 1},
		"begun work gets more of the pool":   {allowance.Policy{}, allowance.Request{Party: visitor, Resource: allowance.Turns, Capacity: 500, Pool: 440, Begun: true}, 10},
		"a token with an allowance":          {allowance.Policy{Tokens: map[string]allowance.Limits{"site": {Jobs: 3}}}, allowance.Request{Party: site, Resource: allowance.Jobs, Capacity: 500, Pool: 499}, 3},
	} {
		if c.want == unlimited {
			c.want = c.Capacity + 1
		}
		if got := most(c.Policy, c.Request); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}

// However many addresses take all that they can, a signed-in user and then the company still find room.
func TestAnonymousPartiesLeaveRoom(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		resource := []allowance.Resource{allowance.Turns, allowance.Tokens, allowance.USD, allowance.Jobs, allowance.Files, allowance.Connections}[random.IntN(6)]
		capacity := int64(2e6) << random.IntN(12)
		if resource == allowance.Jobs || resource == allowance.Connections {
			capacity = 200 + random.Int64N(4000)
		}
		var used int64
		fill := func(party allowance.Party) {
			for more := int64(1); more > 0 && used <= capacity; used += more {
				more = most(allowance.Policy{}, allowance.Request{Party: party, Resource: resource, Capacity: capacity, Pool: used})
			}
		}
		fill(visitor)
		byVisitors := used
		fill(user)
		if byVisitors > capacity*4/5 || used == byVisitors || used >= capacity {
			t.Fatalf("seed %d: of %d %s, visitors took %d and users %d", seed, capacity, resource, byVisitors, used-byVisitors)
		}
	}
}

func TestDigestsNeedTheKey(t *testing.T) {
	p := allowance.Keyed([]byte("one"), allowance.Address, "desk", "192.0.2.1")
	switch {
	case p.Who() != allowance.Keyed([]byte("one"), allowance.Address, "sales", "192.0.2.1").Who():
		t.Error("a party has another digest at another seat")
	case p == allowance.Keyed([]byte("two"), allowance.Address, "desk", "192.0.2.1"), p == allowance.Keyed([]byte("one"), allowance.Address, "desk", "192.0.2.2"):
		t.Error("the digest ignores the key or the name")
	case strings.Contains(p.String(), "192") && strings.Contains(p.String(), "."), allowance.Parse(p.String()) != p:
		t.Errorf("the party is stored as %s", p)
	}
}

func FuzzParse(f *testing.F) {
	for _, s := range []string{"", "address:desk:ab", "token:desk:a:b", "robot:desk:ab", "user::ab", "sender:desk"} {
		f.Add(s)
	}
	f.Fuzz(func(t *testing.T, s string) {
		if p := allowance.Parse(s); p != (allowance.Party{}) && (p.String() != s || p.Seat == "" || p.ID == "") {
			t.Errorf("%q became %+v", s, p)
		}
	})
}

func TestOtherTextIsNoParty(t *testing.T) {
	for _, s := range []string{"", "robot:desk:ab", "user:desk:" + strings.Repeat("a", 256)} {
		if p := allowance.Parse(s); !p.IsZero() || p.String() != "" {
			t.Errorf("%q became %q", s, p)
		}
	}
}

func TestARefusalNamesTheKeyToRaise(t *testing.T) {
	for want, r := range map[string]allowance.Request{
		"this address has used its share of the dollars (allowance of desk)": {Resource: allowance.USD, Own: 5e6},
		"(allowance.anonymous of desk)":                                      {Resource: allowance.Tokens, Pool: 9e6},
	} {
		r.Party, r.Capacity = visitor, 10e6
		if got := (allowance.Policy{}).Check(r).Error(); !strings.HasPrefix(got, allowance.Prefix) || !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
