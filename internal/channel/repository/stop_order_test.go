package repository_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
)

// A steering plays people and a seat that works on one job at a time. It knows the true order of the events.
type steering struct {
	*rig
	issue, pull *forgetest.Issue

	asked   int            // instructions so far
	stopped int            // how many of them came before the last stop
	order   map[string]int // of each instruction, by the end of its mail's id
	running []events.Mail
}

func (s *steering) instructed(kind string, entries []forgetest.Entry) {
	s.asked++
	s.order[fmt.Sprint(kind, "/", entries[len(entries)-1].ID)] = s.asked
}

func (s *steering) isStopped(mail []events.Mail) bool {
	return !slices.ContainsFunc(mail, func(m events.Mail) bool {
		_, event, _ := strings.Cut(m.ID, "#1/")
		if s.order[event] == 0 {
			s.t.Fatalf("%s is no instruction", m.ID)
		}
		return s.order[event] > s.stopped
	})
}

// apart gives an event a second of its own, since only comments have an order within one.
func (s *steering) apart(event func()) {
	s.pass(time.Second)
	event()
	s.pass(time.Second)
}

// goesOn checks the answer of Assign or Wanted.
func (s *steering) goesOn(mail []events.Mail, err error) bool {
	if declined := errors.As(err, new(*job.DeclinedError)); declined != s.isStopped(mail) || (!declined && err != nil) {
		s.t.Fatalf("got %v for %v; the order is %v, with a stop after %d", err, jobOf(mail...).Mail, s.order, s.stopped)
	}
	return err == nil
}

// work finishes the running job, or begins one with up to n mails.
func (s *steering) work(n int) {
	if s.running != nil {
		s.goesOn(s.running, s.issues.Wanted(s.t.Context(), s.repo, s.onlyJob()))
		s.with(func() { s.jobs = nil })
		s.running = nil

		return
	}

	waiting := locked(s.rig, &s.sent)[s.taken:]
	mail := waiting[:min(n, len(waiting))]
	s.taken += len(mail)
	if len(mail) == 0 {
		return
	}
	if _, err := s.issues.Assign(s.t.Context(), s.repo, jobOf(mail...)); s.goesOn(mail, err) {
		s.running = mail
		s.run(jobOf(mail...))
	}
}

func (s *steering) poll() {
	s.pass(twoPolls)
	if s.running != nil && job.CalledOff(s.onlyJob()) != s.isStopped(s.running) {
		s.t.Fatalf("the job is %+v; the order is %v, with a stop after %d", s.onlyJob(), s.order, s.stopped)
	}
}

func (s *steering) step(random *rand.Rand) {
	where := []*forgetest.Issue{s.issue, s.pull}[random.IntN(2)]
	switch random.IntN(12) {
	case 0:
		s.apart(func() { s.SetLabel(s.issue, "ada") })
		s.instructed("label", s.issue.Events)
	case 1:
		s.apart(func() { s.Review(s.pull, "ada", "COMMENTED", "more") })
		s.instructed("review", s.pull.Reviews)
	case 2, 3:
		s.Comment(where, "ada", "more")
		s.instructed("comment", where.Comments)
	case 4:
		s.Comment(where, "ada", "@bot stop")
		s.stopped = s.asked
	case 5:
		s.apart(func() { s.Review(s.pull, "team", "COMMENTED", "@bot stop") })
		s.stopped = s.asked
	case 6:
		s.Comment(where, "eve", []string{"more", "@bot stop"}[random.IntN(2)])
	case 7:
		s.restart()
	case 8, 9:
		s.poll()
	default:
		s.work(1 + random.IntN(3))
	}
}

// A job is declined or ended if and only if a writer's stop came after all its mail, and the newest instruction always arrives.
func TestStopsInAnyOrder(t *testing.T) {
	seeds := uint64(60)
	if testing.Short() {
		seeds = 8
	}

	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			playObeying(t, func(t *testing.T, r *rig) {
				r.Do(func() { r.PageSize = 100 })
				s := &steering{rig: r, issue: r.labelled("ada", "ada"), order: map[string]int{}}
				s.pull = r.Add(forgetest.Issue{By: "bot", Branch: "tenure/dev/1", SHA: "c0"})
				s.instructed("label", s.issue.Events)

				random := rand.New(rand.NewPCG(seed, 0))
				for range 40 {
					s.step(random)
				}

				s.poll()
				if s.isStopped(locked(r, &r.sent)) != (s.stopped == s.asked) {
					t.Errorf("the last instruction has no mail: %v", s.order)
				}
			})
		})
	}
}
