package knowledge_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

func (h *history) refine(t *testing.T, name, body string) {
	t.Helper()
	c, err := h.RefineSkill("dev", name, body, "better", told)
	if err != nil {
		t.Fatal(err)
	}
	h.add(c.Event)
}

func (h *history) forgetSkill(t *testing.T, name, by string) {
	t.Helper()
	c, _, err := h.Forget("dev", events.NewRowID(events.KindSkill, name), by, "outdated", told)
	if err != nil {
		t.Fatal(err)
	}
	h.add(c.Event)
}

// TestTeachSkill: what a person teaches replaces what the seat has, or what its agent forgot, within the
// bounds that its agent has.
func TestTeachSkill(t *testing.T) {
	t.Parallel()
	const body = "Ask ops.\nThen deploy."
	full := func(n int) func(*testing.T, *history) {
		return func(t *testing.T, h *history) {
			for i := range n {
				h.refine(t, fmt.Sprint("skill ", i), "Do it.")
			}
		}
	}
	nothing := func(*testing.T, *history) {}
	for name, tc := range map[string]struct {
		given                func(*testing.T, *history)
		skill, summary, text string
		known                bool
		err                  string
	}{
		"new":                      {nothing, "deploy", "", body, false, ""},
		"with a summary":           {nothing, " deploy ", "How to deploy.", body, false, ""},
		"another text":             {func(t *testing.T, h *history) { h.refine(t, "deploy", "Just do it.") }, "deploy", "", body, false, ""},
		"the same text":            {func(t *testing.T, h *history) { h.refine(t, "deploy", body) }, "deploy", "", body, true, ""},
		"forgotten by the agent":   {func(t *testing.T, h *history) { h.refine(t, "deploy", body); h.forgetSkill(t, "deploy", "") }, "deploy", "", body, false, ""},
		"forgotten by a person":    {func(t *testing.T, h *history) { h.refine(t, "deploy", body); h.forgetSkill(t, "deploy", "ada") }, "deploy", "", body, false, `ada had the seat forget the skill "deploy": outdated`},
		"one less than the most":   {full(49), "deploy", "", body, false, ""},
		"one more than the most":   {full(50), "deploy", "", body, false, "the seat has 50 skills"},
		"another text for the 50.": {full(50), "skill 7", "", body, false, ""},
		"no name":                  {nothing, " ", "", body, false, "name: 1 to 100 characters"},
		"a long name":              {nothing, strings.Repeat("ö", 101), "", body, false, "name: 1 to 100 characters"},
		"a long summary":           {nothing, "deploy", strings.Repeat("ö", 201), body, false, "summary: write one line"},
		"no text":                  {nothing, "deploy", "", "\n", false, "body: write the whole text"},
		"the longest text":         {nothing, "deploy", "", strings.Repeat("ö", 20_000), false, ""},
		"a long first line":        {nothing, "deploy", "", strings.Repeat("ö", 199) + "\r\nThen deploy.", false, ""},
		"a longer text":            {nothing, "deploy", "", strings.Repeat("ö", 20_001), false, "body: 20001 characters, over the limit of 20000"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := &history{}
			tc.given(t, h)
			c, known, err := h.TeachSkill("dev", tc.skill, tc.summary, tc.text, "ada", "for all")
			if known != tc.known || (err == nil) != (tc.err == "") || err != nil && !strings.Contains(err.Error(), tc.err) {
				t.Fatalf("known %v, %v", known, err)
			}
			if err != nil {
				return
			}
			h.add(c.Event)
			name := strings.TrimSpace(tc.skill)
			row, _ := h.Row(events.NewRowID(events.KindSkill, name))
			e, _ := row.Event.(events.SkillLearned)
			if e.Body != tc.text || e.State != events.SkillActive || e.Origin.By != events.ByPerson || e.Origin.Who != "ada" || e.Origin.Trust != events.TrustTold {
				t.Errorf("it has %+v", e)
			}
			want := tc.summary
			if want == "" {
				want = knowledge.FirstLine(tc.text, 200)
			}
			if offered := h.Offered(h.now()); offered[0] != (knowledge.SkillSaid{Name: name, Summary: want}) {
				t.Errorf("its agent is offered %+v", offered[0])
			}
			if err := knowledge.CheckSkill(name, want, tc.text); err != nil {
				t.Errorf("another seat cannot be taught the same: %v", err)
			}
		})
	}
}

// TestForgottenSkillStaysForgotten: an agent cannot learn again what a person had it forget.
func TestForgottenSkillStaysForgotten(t *testing.T) {
	t.Parallel()
	h := &history{}
	h.refine(t, "deploy", "Just do it.")
	h.forgetSkill(t, "deploy", "ada")
	if _, err := h.RefineSkill("dev", "deploy", "Just do it.", "better", told); err == nil || !strings.Contains(err.Error(), "ada") {
		t.Errorf("learned again: %v", err)
	}
}

// TestRefinedSkillComesFromTheSameTurns: a seat does not draft a skill again that somebody has corrected.
func TestRefinedSkillComesFromTheSameTurns(t *testing.T) {
	t.Parallel()
	h := &history{}
	back := events.Origin{By: events.ByReflection, From: []events.RowID{events.NewRowID(events.KindEpisode, "w")}, Trust: events.TrustTold}
	for _, origin := range []events.Origin{back, {By: events.ByPerson, Who: "ada", Trust: events.TrustTold}} {
		c, err := h.RefineSkill("dev", "deploy", "Ask "+string(origin.By), "better", origin)
		if err != nil {
			t.Fatal(err)
		}
		h.add(c.Event)
		if o := c.Event.(events.SkillLearned).Origin; o.By != origin.By || len(o.From) != 1 {
			t.Errorf("its origin is %+v", o)
		}
	}
}

// TestSharedSkills: what three seats offer their agents under the same name is proposed for others.
func TestSharedSkills(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		skills map[string][]string // by seat
		want   string
	}{
		"nothing is known":    {nil, "[]"},
		"two seats":           {map[string][]string{"a": {"deploy"}, "b": {"deploy"}, "c": {}}, "[]"},
		"three seats":         {map[string][]string{"c": {"deploy"}, "b": {"sing", "deploy"}, "a": {"deploy"}}, "[{deploy [a b c]}]"},
		"names in other case": {map[string][]string{"a": {"deploy"}, "b": {"deploy"}, "c": {"Deploy"}}, "[]"},
		"the most common first": {map[string][]string{"a": {"x", "y", "z"}, "b": {"x", "y", "z"}, "c": {"x", "y", "z"}, "d": {"z"}},
			"[{z [a b c d]} {x [a b c]} {y [a b c]}]"},
	} {
		seats := map[string]knowledge.Summary{}
		for seat, skills := range tc.skills {
			seats[seat] = knowledge.Summary{Skills: skills}
		}
		if got := fmt.Sprint(knowledge.SharedSkills(seats)); got != tc.want {
			t.Errorf("%s: got %s, want %s", name, got, tc.want)
		}
	}
}

// TestSkillNames: a seat without skills is told from one that was not asked for them, and archived skills
// are not on offer.
func TestSkillNames(t *testing.T) {
	t.Parallel()
	h := &history{}
	for _, want := range []string{`{"rows":{},"up_to":0,"skills":[]}`, `{"rows":{"skill":1},"up_to":1,"newest":"2026-03-02T09:00:00Z","skills":["deploy"]}`} {
		sum := h.Summary(h.now())
		if raw, _ := json.Marshal(sum); strings.Contains(string(raw), "skills") {
			t.Errorf("it names skills unasked: %s", raw)
		}
		sum.Skills = h.SkillNames(h.now())
		if raw, _ := json.Marshal(sum); string(raw) != want {
			t.Errorf("got %s, want %s", raw, want)
		}
		h.refine(t, "deploy", "Ask ops.")
	}
	c, _, err := h.ChangeSkill("dev", "deploy", "ada", "unused", func(e *events.SkillLearned) { e.State = events.SkillArchived })
	if err != nil {
		t.Fatal(err)
	}
	if h.add(c.Event); len(h.SkillNames(h.now())) != 0 {
		t.Error("an archived skill is on offer")
	}
}
