package forgetest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"
	"time"
)

const inRepository = "/repos/{owner}/{repo}"

func (g *GitHub) get(path string, answer func(call) any) {
	g.route(http.MethodGet, path, http.StatusOK, answer)
}

func post[T any](g *GitHub, path string, answer func(call, T) any) {
	g.route(http.MethodPost, path, http.StatusCreated, func(c call) any {
		var body T
		if err := json.NewDecoder(c.Body).Decode(&body); err != nil {
			g.tb.Errorf("POST %s: %v", path, err)
		}
		return answer(c, body)
	})
}

func where[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(item T) bool { return !keep(item) })
}

func (g *GitHub) routeAccess() {
	g.get("/user", func(c call) any { return showProfile(c.login) })
	g.get("/app", func(call) any { return showApp("app") })
	g.get(inRepository, func(call) any { return showRepository(1) })
	g.get(inRepository+"/installation", func(call) any { return showInstallation(g.Granted) })
	g.get(inRepository+"/branches/{branch}", func(c call) any { return showBranch(c.PathValue("branch")) }) // each exists, unless Fail has it
	g.get(inRepository+"/labels", func(c call) any { return page(g, c, g.Labels, showLabel) })
	g.get(inRepository+"/collaborators/{username}/permission", func(c call) any {
		return object{"user": nil}.with(cmp.Or(g.Rights[c.PathValue("username")], "read"), "permission role_name")
	})

	post(g, "/app/installations/{installation_id}/access_tokens", func(_ call, m Minted) any {
		m.At = time.Now()
		g.Minted = append(g.Minted, m)
		return object{"token": fmt.Sprint("minted-", len(g.Minted)-1), "expires_at": stamp(m.At.Add(time.Hour))}
	})
	g.mux.HandleFunc("GET /team/shop.git/info/refs", func(w http.ResponseWriter, r *http.Request) {
		if _, token, _ := r.BasicAuth(); g.loginOf(token) == "" || g.Rights["bot"] != "write" {
			w.WriteHeader(http.StatusForbidden)
		}
	})
}

func (g *GitHub) routeIssues() {
	const inIssue = inRepository + "/issues/{issue_number}"
	g.get(inRepository+"/issues", func(c call) any {
		label := c.FormValue("labels")
		listed := func(i *Issue) bool {
			current := !i.Closed && !i.Deleted && stamp(i.Updated) >= c.FormValue("since")
			return current && (label == "" || slices.Contains(i.Labels, label))
		}
		return page(g, c, where(g.Issues, listed), showIssue)
	})
	g.get(inIssue, func(c call) any { return showIssue(c.issue) })
	g.get(inIssue+"/events", func(c call) any { return page(g, c, c.issue.Events, showEvent) })
	g.get(inIssue+"/timeline", func(c call) any { // of its events, only the mentions
		mention := regexp.MustCompile(fmt.Sprintf(`#%d\b`, c.issue.Number))
		return page(g, c, where(g.Issues, func(i *Issue) bool { return !i.Deleted && mention.MatchString(i.Body) }), showMention)
	})

	g.get(inIssue+"/comments", func(c call) any {
		return page(g, c, where(c.issue.Comments, func(e Entry) bool { return stamp(e.At) >= c.FormValue("since") }), showComment)
	})
	post(g, inIssue+"/comments", func(c call, comment struct{ Body string }) any {
		e := g.entry(c.login, comment.Body)
		c.issue.Comments = append(c.issue.Comments, e)
		c.issue.Updated = e.At
		return showComment(e)
	})
	g.route(http.MethodPatch, inRepository+"/issues/comments/{comment_id}", http.StatusOK, func(c call) any {
		var comment struct{ Body string }
		if err := json.NewDecoder(c.Body).Decode(&comment); err != nil || c.comment.By != c.login {
			g.tb.Errorf("%s has edited a comment of %s: %v", c.login, c.comment.By, err)
		}

		g.Edits++
		c.comment.Text = comment.Body
		c.issue.Updated = time.Now()

		return showComment(*c.comment)
	})
}

func (g *GitHub) routePulls() {
	g.get(inRepository+"/pulls", func(c call) any {
		return page(g, c, where(g.Issues, func(i *Issue) bool {
			hasHead := c.FormValue("head") == "" || c.FormValue("head") == "team:"+i.Branch // an owner can fork her own repository
			hasState := !i.Closed || c.FormValue("state") == "all"
			return i.Branch != "" && !i.Deleted && hasHead && hasState
		}), showPull)
	})
	post(g, inRepository+"/pulls", func(c call, p struct{ Base, Head, Title, Body string }) any {
		i := &Issue{By: c.login, Title: p.Title, Body: p.Body, Branch: p.Head, Base: p.Base, SHA: "c0"}
		g.add(i)
		return showPull(i)
	})

	g.get(inRepository+"/pulls/{pull_number}", func(c call) any { return showPull(c.issue) })
	g.get(inRepository+"/pulls/{pull_number}/reviews", func(c call) any { return page(g, c, c.issue.Reviews, showReview) })
	g.get(inRepository+"/pulls/{pull_number}/comments", func(c call) any { return page(g, c, c.issue.Lines, showLine) })
}

func (g *GitHub) routeChecks() {
	g.get(inRepository+"/commits/{ref}/status", func(c call) any {
		all := where(g.Checks[c.PathValue("ref")], func(k Check) bool { return k.Log == "" })
		combined := object{"statuses": page(g, c, all, showStatus), "total_count": len(all), "repository": showRepository(1)}
		return combined.with("pending", "state").with(c.PathValue("ref"), "sha").with(anyURL, "url commit_url")
	})

	jobs := map[string]Check{} // by the id of the job
	g.get(inRepository+"/commits/{ref}/check-runs", func(c call) any {
		all := where(g.Checks[c.PathValue("ref")], func(k Check) bool { return k.Log != "" })
		return object{"total_count": len(all), "check_runs": page(g, c, all, func(k Check) object {
			run := showRun(k)
			jobs[fmt.Sprint(run["id"])] = k
			return run
		})}
	})
	g.get(inRepository+"/check-runs/{check_run_id}/annotations", func(c call) any {
		return page(g, c, jobs[c.PathValue("check_run_id")].Annotations, showAnnotation)
	})

	g.route(http.MethodGet, inRepository+"/actions/jobs/{job_id}/logs", http.StatusFound, func(c call) any {
		c.header.Set("Location", "https://"+logHost+"/"+c.PathValue("job_id"))
		return nil
	})
	g.mux.HandleFunc("GET "+logHost+"/{job}", func(w http.ResponseWriter, r *http.Request) { _, _ = io.WriteString(w, jobs[r.PathValue("job")].Log) })
}
