package demo

import "strings"

// script does a turn and returns its reply. An error is why the turn failed.
type script func(a *agent, j job) (reply string, err error)

// team has the script of each role. Mail to any of them ends with a delivered poster, since each passes the
// work on to the next one: lead, writer, reviewer, who asks the lead, then ops and support. The clerk is the tutorial's.
var team = map[string]script{"lead": lead, "writer": writer, "reviewer": reviewer, "ops": ops, "support": support, "clerk": clerk}

// lead gives orders to the writer, and says which posters may be printed. It looks at each text once.
func lead(a *agent, j job) (string, error) {
	if !j.question {
		a.say("gives the order to the writer: %s", j.text)
		return "the writer works on it", a.send("writer", j.text)
	}
	note := "I allowed the poster " + j.text
	found, err := a.call("recall", map[string]any{"query": note, "kinds": []string{"note"}})
	if err != nil {
		return "", err
	}
	if strings.Contains(string(found), note) {
		a.say("remembers that this poster is allowed: %s", j.text)
		return j.text, nil
	}
	a.say("reads the poster, and allows it: %s", j.text)
	_, err = a.call("remember", map[string]any{"text": note, "days": 30})
	return j.text, err
}

// writer makes a poster of any text.
func writer(a *agent, j job) (string, error) {
	poster := strings.ToUpper(j.text)
	a.say("writes a poster: %s", poster)
	return poster, a.send("reviewer", poster)
}

// reviewer has a poster printed after the lead has seen it.
func reviewer(a *agent, j job) (string, error) {
	switch {
	case j.answer && j.text == "":
		return "not printed, since the lead did not answer", nil
	case j.answer:
		a.say("has it printed: %s", j.text)
		return "the press has it", a.send("ops", j.text)
	}
	a.say("asks the lead about the poster: %s", j.text)
	_, err := a.call("ask", map[string]string{"to": "lead", "question": "May we print this? The poster says: " + j.text})
	return "", err // the node replies with the question
}

// ops prints posters. It looks for paper before it prints: a turn that has printed is not run again.
func ops(a *agent, j job) (string, error) {
	a.say("looks for paper")
	if _, err := a.call("press__paper", struct{}{}); err != nil {
		return "", err
	}
	a.say("prints %s", j.text)
	if _, err := a.call("press__print", map[string]string{"text": j.text}); err != nil {
		return "", err
	}
	return "printed", a.send("support", j.text)
}

// support delivers the posters, which ends the work, and handles complaints about them.
func support(a *agent, j job) (string, error) {
	switch {
	case j.visitor:
		return chat(a, j)
	case j.chore == "complaints":
		return checkComplaints(a)
	case j.outcome != "":
		return closeComplaint(a, j.task, j.outcome)
	case j.task != "":
		return requestReprint(a, j.task)
	}
	a.say("delivers the poster: %s", j.text)
	_, err := a.call("remember", map[string]any{"text": "I delivered the poster " + j.text, "days": 30})
	return "delivered: " + j.text, err
}
