package rest_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/rest"
)

func TestRequestsAreSpelledAsTheAPIWants(t *testing.T) {
	const (
		typed    = `"args":{"properties":{"a":{"type":"string"},"b":{"properties":{"c":{"type":"string"}}}}}`
		optional = `POST /o "args":{"properties":{"a":{},"b":{}},"dependentRequired":{"a":["a"],"b":["a"]}}`
	)
	for _, c := range [][3]string{
		{`GET /o "names":{"a":"$top"}`, `{"a":1}`, "o?%24top=1"},
		{`POST /o/{id} "names":{"a":"id","b":"A"},"in":{"b":["header"]}`, `{"id":1,"a":2,"b":3}`, `o/1 3 application/json {"id":2}`},
		{`GET /o "args":{"properties":{"p[n]":{}}}`, `{"p[n]":1}`, "o?p%5Bn%5D=1"},
		{`DELETE /o "style":{"a":"json"}`, `{"a":[null,[]]}`, "o?a=%5Bnull%2C%5B%5D%5D"},
		{"GET /o " + typed, `{"a":null,"b":{"c":null,"d":1}}`, "o?b%5Bd%5D=1"},
		{"POST /o " + typed, `{"a":null}`, "refused: at '/a': got null, want string"},
		{"DELETE /o " + typed, `{"a":null}`, "refused: at '/a': got null, want string"},
		{`POST /o "content_type":"` + rest.Form + `",` + typed, `{"b":{"c":null,"d":1}}`, "refused: at '/b/c': got null, want string"},
		{`POST /o "args":{"properties":{"a":{},"b":{}},"dependentRequired":{"a":["b"],"b":["a"]}}`, `{}`, "o application/json {}"},
		{optional, `{}`, "o"},
		{optional, `{"a":1}`, `o application/json {"a":1}`},
	} {
		if got := request(t, c[0], c[1]); got != c[2] {
			t.Errorf("%s with %s:\n got %s\nwant %s", c[0], c[1], got, c[2])
		}
	}
}

func TestAFormInParts(t *testing.T) {
	e, _ := rest.Compile(operation(t, `POST /o "content_type":"multipart/form-data","style":{"b":"json"}`))
	r, err := e.Request(t.Context(), base, nil, []byte(`{"a":["x&y=+","ü"],"b":{"c":1}}`))
	if err != nil {
		t.Fatal(err)
	}

	err = r.ParseMultipartForm(1 << 10)
	if got := fmt.Sprint(r.PostForm); err != nil || got != `map[a:[x&y=+ ü] b:[{"c":1}]]` {
		t.Errorf("got %s, %v", got, err)
	}
}

func TestTheHeadersOfPartsCountTowardsTheLimit(t *testing.T) {
	items := strings.Repeat("1,", 50_000)
	got := request(t, `POST /o "content_type":"multipart/form-data"`, `{"a":[`+items+`1]}`)

	if !strings.Contains(got, "too many bytes") {
		t.Errorf("got %.100s", got)
	}
}

func TestNoValuePosesAsAnotherArgument(t *testing.T) {
	for _, c := range [][3]string{
		{`GET /o "names":{"a":"$top"}`, `{"$top":1}`, "no argument"},
		{`GET /o "names":{"a":"b[owner]"}`, `{"b":{"Owner":1}}`, "an argument of its own"},
		{`GET /o "names":{"a":"b[owner][]"}`, `{"b":{"owner":[1]}}`, "an argument of its own"},
		{`POST /o "content_type":"multipart/form-data"`, `{"a":{"x\r\n\r\n1":1}}`, "cannot name a field"},
		{`PUT /o/{id} "names":{"b":"@owner"},"in":{"a":["whole_body"],"b":["query"]}`, `{"id":1,"b":1,"a":{"@owner":2}}`, "same value"},
		{`POST /o "content_type":"multipart/form-data"`, `{"a":{"\"; name=\"b":1}}`, "cannot name a field"},
	} {
		if got := request(t, c[0], c[1]); !strings.Contains(got, c[2]) {
			t.Errorf("%s with %s: got %s, want %q", c[0], c[1], got, c[2])
		}
	}
}
