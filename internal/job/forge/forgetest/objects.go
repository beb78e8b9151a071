package forgetest

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"maps"
	"strings"
	"time"
)

// This file has GitHub's objects, with all fields that its OpenAPI document requires.

const (
	anyURL  = "https://elsewhere.example/"
	anyTime = "2000-01-01T00:00:00Z"
)

type object map[string]any

// with gives several fields one value.
func (o object) with(value any, names string) object {
	for name := range strings.FieldsSeq(names) {
		o[name] = value
	}
	return o
}

// node adds the fields that nearly all objects have, and a field NAME_url for each of links.
func (o object) node(id int, links string) object {
	for name := range strings.FieldsSeq(links) {
		o[name+"_url"] = anyURL
	}
	return o.with(id, "id").with("n", "node_id").with(anyURL, "url")
}

func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }

func showUser(login string) object {
	u := object{"login": login, "type": "User", "gravatar_id": nil, "site_admin": false}
	if strings.HasSuffix(login, "[bot]") {
		u["type"] = "Bot"
	}
	return u.node(1, "avatar events followers following gists html organizations received_events repos starred subscriptions")
}

func showProfile(login string) object {
	return showUser(login).with("public", "user_view_type").with(nil, "bio blog company email hireable location name").
		with(0, "followers following public_gists public_repos").with(anyTime, "created_at updated_at")
}

func showApp(slug string) object {
	return object{"owner": showUser("team"), "description": nil, "permissions": object{}, "events": []string{}}.
		node(7, "external html").with(slug, "slug name").with(anyTime, "created_at updated_at")
}

func showInstallation(granted map[string]string) object {
	return object{"permissions": granted, "app_slug": "app", "target_type": "User", "repository_selection": "all", "events": []string{}}.
		node(9, "access_tokens html repositories").with(7, "app_id target_id").
		with(nil, "single_file_name account suspended_by suspended_at").with(anyTime, "created_at updated_at")
}

func showRepository(id int) object {
	return object{"name": "shop", "full_name": "team/shop", "default_branch": "main", "owner": showUser("team")}.
		node(id, `archive assignees blobs branches collaborators comments commits compare contents contributors deployments downloads
			events forks git_commits git_refs git_tags hooks html issue_comment issue_events issues keys labels languages merges milestones
			notifications pulls releases stargazers statuses subscribers subscription tags teams trees clone git ssh svn`).
		with(nil, "description homepage language mirror_url license").with(anyTime, "pushed_at created_at updated_at").
		with(true, "private has_issues").with(false, "fork has_downloads has_projects has_wiki has_pages has_discussions archived disabled").
		with(0, "forks forks_count open_issues open_issues_count size stargazers_count watchers watchers_count network_count subscribers_count")
}

func showBranch(name string) object {
	details := object{"message": "", "comment_count": 0, "tree": object{"sha": "t0", "url": anyURL}, "url": anyURL}.with(nil, "author committer")
	commit := object{"sha": "c0", "commit": details, "parents": []object{}}.node(1, "html comments").with(nil, "author committer")

	return object{"name": name, "commit": commit, "protected": false, "protection": object{}, "protection_url": anyURL}.
		with(object{}.with(anyURL, "html self"), "_links")
}

func showLabel(name string) object {
	return object{"name": name, "color": "00aabb", "default": false, "description": ""}.node(1, "").with(nil, "archived_at archived_by")
}

// written has the fields of what somebody wrote. Everybody is a member, which says nothing about the right to write.
func written(id int, by, body string, at time.Time) object {
	return object{"user": showUser(by), "body": body, "author_association": "MEMBER"}.node(id, "html").with(stamp(at), "created_at updated_at")
}

func links(names string) object { return object{}.with(object{"href": anyURL}, names) }

func showIssue(i *Issue) object {
	labels := []object{}
	for _, name := range i.Labels {
		labels = append(labels, showLabel(name))
	}
	o := written(i.Number, i.By, i.Body, i.Updated).node(i.Number, "comments events labels repository").
		with(i.Number, "number").with(i.Title, "title").with(labels, "labels").with("open", "state").
		with(len(i.Comments), "comments").with(false, "locked").with(nil, "assignee closed_at milestone")

	if i.Closed {
		o["state"] = "closed"
	}
	if i.Branch != "" {
		o["pull_request"] = object{}.with(anyURL, "url html_url diff_url patch_url")
	}

	return o
}

func showPull(i *Issue) object {
	end := func(branch string, repository int) object {
		return object{"label": "team:" + branch, "ref": branch, "sha": i.SHA, "repo": showRepository(repository), "user": showUser("team")}
	}
	from := 1
	if i.Fork {
		from = 2
	}

	return showIssue(i).node(i.Number, "commits diff issue patch review_comment review_comments statuses").
		with(end(i.Branch, from), "head").with(end(i.Base, 1), "base").with(fmt.Sprint(GitHubRepository, "/pull/", i.Number), "html_url").
		with(links("comments commits statuses html issue review_comments review_comment self"), "_links").
		with(nil, "merge_commit_sha merged_at auto_merge mergeable merged_by").with("unknown", "mergeable_state").
		with(0, "additions changed_files commits deletions review_comments").with(false, "merged maintainer_can_modify").
		with(stamp(i.Created), "created_at")
}

func showEvent(e Entry) object {
	o := object{"event": "labeled", "label": object{"name": e.Text, "color": "00aabb"}}
	if e.State == "renamed" {
		o = object{"event": e.State, "rename": object{"from": "", "to": e.Text}}
	}
	return o.with(showUser(e.By), "actor").with(stamp(e.At), "created_at").node(e.ID, "").with(nil, "commit_id commit_url performed_via_github_app")
}

func showMention(from *Issue) object {
	return object{"event": "cross-referenced", "actor": showUser(from.By), "source": object{"type": "issue", "issue": showIssue(from)}}.
		with(anyTime, "created_at updated_at")
}

func showComment(e Entry) object { return written(e.ID, e.By, e.Text, e.At).with(anyURL, "issue_url") }

func showReview(e Entry) object {
	o := object{"user": showUser(e.By), "body": e.Text, "state": e.State, "author_association": "MEMBER", "_links": links("html pull_request")}
	if e.State != "PENDING" {
		o["submitted_at"] = stamp(e.At)
	}
	return o.node(e.ID, "html pull_request").with(nil, "commit_id")
}

func showLine(e Entry) object {
	o := written(e.ID, e.By, e.Text, e.At).with(e.Review, "pull_request_review_id").with("main.go", "path").with(3, "line").
		with("", "diff_hunk commit_id original_commit_id").with(anyURL, "pull_request_url").with(links("self html pull_request"), "_links")
	maps.Copy(o, e.Fields)
	maps.DeleteFunc(o, func(_ string, value any) bool { return value == nil })

	return o
}

func showStatus(k Check) object {
	return object{"context": k.Name, "state": k.State, "description": "about " + k.Name}.node(1, "target avatar").with(stamp(k.At), "created_at updated_at")
}

func showRun(k Check) object {
	output := object{"title": "about " + k.Name, "summary": nil, "text": nil, "annotations_count": len(k.Annotations), "annotations_url": anyURL}
	o := object{"name": k.Name, "status": "completed", "conclusion": k.State, "completed_at": stamp(k.At), "output": output}
	if status := map[string]string{"pending": "in_progress", "waiting": "waiting"}[k.State]; status != "" {
		o.with(status, "status").with(nil, "conclusion completed_at")
	}

	return o.node(int(crc32.ChecksumIEEE([]byte(k.Log))), "html details").with(showApp(cmp.Or(k.App, "github-actions")), "app").
		with("", "head_sha").with([]object{}, "pull_requests").with(nil, "external_id check_suite").with(stamp(k.At.Add(-k.Took)), "started_at")
}

func showAnnotation(message string) object {
	return object{"path": ".github", "blob_href": anyURL, "annotation_level": "failure", "message": message}.
		with(1, "start_line end_line").with(nil, "start_column end_column title raw_details")
}
