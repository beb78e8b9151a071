package expr_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/expr"
)

// Without a bound on their types, the first of these would never be checked.
func TestGrowingTypesAreChecked(t *testing.T) {
	doubled := "args.rows" + strings.Repeat(".map(r, {r: r})", 100)

	for _, source := range []string{
		doubled + ".size() > 0",
		"has(" + doubled + "[0].id)",
		"google.protobuf.ListValue{values: " + doubled + "} == []",
		"args.rows" + strings.Repeat(".map(r, true, {[r][0]: true ? r : r})", 14) + " == []",
		"args.rows" + strings.Repeat(".map(r, [[[r]]])", 20) + " == []",
		"args.rows" + strings.Repeat(".map(r, [type(r)])", 40) + " == []",
		"args.rows.all(r, " + strings.Repeat("[{r: r}].all(r, ", 14) + "true" + strings.Repeat(")", 15),
	} {
		if err := expr.CheckBool(source); err != nil {
			t.Errorf("%.60s: got %v", source, err)
		}
	}
}

// If the checker inferred these variables' types, each would be twice as long as the next, and the last test a mismatch.
func TestOpenTypesDoNotGrow(t *testing.T) {
	for _, all := range []string{`[]`, `{}`, `[args.a["b"]]`} {
		source := fmt.Sprintf("%[1]s.all(x, %[1]s.all(y, %[1]s.all(z, x == {y: y} && y == {z: z} && x.endsWith('a'))))", all)
		if err := expr.CheckBool(source); err != nil {
			t.Errorf("%s: %v", source, err)
		}
	}
}

func TestGrowingValuesFail(t *testing.T) {
	in, _ := input(`{"names":["a name of 20 letters"],"lists":[[1]]}`)

	for _, source := range []string{
		"args.names" + strings.Repeat(".map(v, v + v)", 22),
		"args.lists" + strings.Repeat(".map(v, v + v)", 30),
		"args.names" + strings.Repeat(".map(v, [v, v])", 30),
		"args.names" + strings.Repeat(`.map(v, {"a": v, "b": v})`, 30),
	} {
		if _, err := expr.Bool(source+".size() == 1", in); !strings.Contains(fmt.Sprint(err), "limit exceeded") {
			t.Errorf("%.60s: got %v", source, err)
		}
	}
}

func TestLargeArgumentsAreEvaluated(t *testing.T) {
	const row = `{"n":1,"a":{"b":{"c":{"d":[1,2,3]}}}}`
	in, _ := input(`{"text":"` + strings.Repeat("x", 4<<20) + `","rows":[` + strings.Repeat(row+",", 999) + row + `]}`)

	if is, err := expr.Bool(`"text" in args && args.rows.filter(r, r.n > 0).size() == 1000`, in); err != nil || !is {
		t.Errorf("got %v, %v", is, err)
	}
}

func TestOrdinaryListsAndMapsAreEvaluated(t *testing.T) {
	in, _ := input(`{"rows":[{"sku":"a","n":2,"tags":["x"]}]}`)

	for _, source := range []string{
		`args.rows.map(r, {r.sku: r.n}).exists(m, m["a"] == 2)`,
		`(has(args.more) ? args.more : []).all(r, r.n > 5)`,
		`args.rows[0].tags.exists(tag, tag == "x")`,
		`{"eu": {"de": {"a": [1, 2]}}}["eu"]["de"]["a"].exists(n, n == args.rows[0].n)`,
		"args.rows" + strings.Repeat(".filter(r, r.n > 1)", 50) + ".size() == 1",
		"args.rows" + strings.Repeat(`.map(r, {"sku": r.sku, "n": r.n + 1}).filter(r, r.n > 1)`, 20) + "[0].n == 22",
		"args.rows" + strings.Repeat(".map(r, [r])", 40) + strings.Repeat(".map(r, r[0])", 40) + "[0].n == 2",
		strings.Repeat(`args.rows.all(r, {r.sku: 1} != {}) && `, 40) + "true",
	} {
		if is, err := expr.Bool(source, in); err != nil || !is {
			t.Errorf("%.60s: %v, %v", source, is, err)
		}
	}
}
