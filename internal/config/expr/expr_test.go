package expr_test

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/expr"
)

func input(args string) (expr.Input, error) {
	var decoded map[string]any
	d := json.NewDecoder(bytes.NewReader([]byte(args)))
	d.UseNumber()
	err := d.Decode(&decoded)
	return expr.NewInput(decoded, map[string]string{"channel": "web"}), err
}

func TestBool(t *testing.T) {
	const fails = "fails"
	for _, c := range []struct{ source, args, want string }{
		{`args.amount > 50`, `{"amount":50}`, "false"},
		{`args.amount > 50`, `{"amount":50.01}`, "true"},
		{`args.amount > 50`, `{"amount":5.1e1}`, "true"},
		{`args.amount > 50`, `{"amount":"51"}`, fails},
		{`args.amount > 50`, `{"amount":null}`, fails},
		{`args.amount > 50`, `{}`, fails},
		{`args.amount > 50`, `{"amount":50.000000000000000001}`, fails},
		{`args.amount > 50`, `{"amount":1e999}`, fails},
		{`args.amount > 50`, `{"amount":1,"id":9007199254740993}`, "false"},
		{`args.amount > 50`, `{"amount":1,"Amount":99}`, fails},
		{`args.amount > 50`, `{"amount":1,"headers":{"Amount":99}}`, "false"},
		{`args["amount"] > 50`, `{"amount":1,"AMOUNT":99}`, fails},
		{`args.order_id == "a"`, `{"order_id":"b","orderId":"a"}`, fails},
		{`args.price.sum > 50`, `{"price":{"sum":1,"ſum":99}}`, fails},
		{`has(args.amount) && args.amount > 50`, `{}`, "false"},
		{`has(args.amount) && args.amount > 50`, `{"Amount":99}`, fails},
		{`has(args.opts.force) && args.opts.force`, `{"opts":"{\"force\":true}"}`, fails},
		{`args.via == requester.channel`, `{"via":1}`, fails},
		{`args.via == requester.channel`, `{"via":"web"}`, "true"},
		{`"force" in args`, `{"Force":true}`, fails},
		{`"force" in args`, `{"force":true}`, "true"},
		{`"force" in args`, `{}`, "false"},
		{`args.force == true`, `{"force":"true"}`, fails},
		{`args.force == true`, `{"force":false}`, "false"},
		{`args.day >= "2026-12-01" && args.id != "500"`, `{"day":"2026-12-28","id":"1"}`, "true"},
		{`double(args.amount) > 500`, `{"amount":"1000"}`, "true"},
		{`double(args.a) > 50`, `{"a":"NaN"}`, fails},
		{`double(args.a) > 50`, `{"a":"-Inf"}`, fails},
		{`double(args.a) > 50`, `{"a":"900e-2"}`, fails},
		{`double(args.a) > 50`, `{"a":"0x1p2"}`, fails},
		{`double(args.a) > 50`, `{"a":"50.0000000000000000001"}`, fails},
		{`double(args.a) > 50`, `{"a":"+050.00"}`, "false"},
		{`int(args.a) > 50`, `{"a":50.9}`, fails},
		{`int(args.a / 100) == 1`, `{"a":150}`, "true"},
		{`string(args.a) == "12345678"`, `{"a":12345678}`, "true"},
		{`string(args.a) == "0"`, `{"a":-0}`, "true"},
		{`string(args.a) == "1.50"`, `{"a":1.50}`, fails},
		{`args.a / args.a > 50`, `{"a":0}`, fails},
		{`args.a.exists(t, t == "vip")`, `{"a":{"0":"vip"}}`, fails},
		{`"vip" in args.a`, `{"a":{"":"vip"}}`, fails},
		{`args.a.exists(key, key == "vip")`, `{"a":{"vip":1}}`, "true"},
		{`!has(args.a)`, `{"a":null}`, fails},
		{`!("a" in args)`, `{"a":null}`, fails},
		{`has(args.a) && args.a != null && args.a > 10`, `{"a":null}`, "false"},
		{`args.a.filter(n, n > 1).map(n, n * 2).all(n, size(args.a) < n)`, `{"a":[1,2]}`, "true"},
		{`args.force`, `{"force":1}`, fails},
		{`100 == args.amount`, `{"amount":"100"}`, fails},
		{`args.amount == 100`, `{"amount":100.0}`, "true"},
		{`args.country != "DE"`, `{"country":"DE"}`, "false"},
		{`args.country in ["DE", "FR"]`, `{"country":["DE"]}`, fails},
		{`args.country in ["DE", "FR"]`, `{"country":"FR"}`, "true"},
		{`args.shop in [1, 2]`, `{"shop":2}`, "true"},
		{`args.note == null`, `{"note":null}`, "true"},
		{`args.tags == ["a"]`, `{"tags":["a"]}`, "true"},
		{`args.cents / 100 > 50`, `{"cents":5050}`, "true"},
		{`2 * args.price * args.count + 1 > 50`, `{"price":12.5,"count":2}`, "true"},
		{`(has(args.tip) ? args.tip : 0) + args.amount > 50`, `{"amount":1}`, "false"},
		{`(has(args.n) ? args.n : 1) * 2 > 50`, `{"n":26}`, "true"},
		{`(args.big ? 2 : 1) + size(args.items) == 3`, `{"big":true,"items":[1]}`, "true"},
		{`(args.big ? 3 : args.fast ? 2 : 1) * args.price > 50`, `{"big":false,"fast":true,"price":25.5}`, "true"},
		{`int(args.n) % 2 == 1`, `{"n":3}`, "true"},
		{`size(args.items) + 1 == 3`, `{"items":[1,2]}`, "true"},
		{`args.items.exists(i, i.price * 2 > 50)`, `{"items":[{"price":1},{"price":30}]}`, "true"},
		{`args.items.exists_one(i, i == 2)`, `{"items":[1,2]}`, "true"},
		{`args.items.exists(i, i.price > 50)`, `{"items":[{"price":1},{"price":1,"Price":99}]}`, fails},
		{`args.items[0] > 50`, `{"items":[50.000000000000000001]}`, fails},
		{`args.to.endsWith("@shop.example")`, `{"to":"ada@shop.example"}`, "true"},
		{`requester.channel == "web" && !has(requester.user)`, `{}`, "true"},
		{`requester.user == "42"`, `{}`, fails},
		{`args.a.all(x, args.a.all(y, args.a.all(z, x == y)))`, `{"a":[` + strings.Repeat("1,", 99) + `1]}`, fails},
	} {
		if err := expr.CheckBool(c.source); err != nil {
			t.Errorf("%s: %v", c.source, err)
		}
		in, _ := input(c.args)
		is, err := expr.Bool(c.source, in)
		got := strconv.FormatBool(is)
		if err != nil {
			got = fails
		}
		if got != c.want {
			t.Errorf("%s of %.60s: %s (%v), want %s", c.source, c.args, got, err, c.want)
		}
	}
}

func TestAWrongTypeIsExplained(t *testing.T) {
	in, _ := input(`{"amount":"60","to":1}`)
	for _, source := range []string{`args.amount > 50`, `args.amount * 2 > 50`, `args.to.endsWith("a")`} {
		if _, err := expr.Bool(source, in); err == nil || !strings.Contains(err.Error(), "another type") {
			t.Errorf("%s: %v", source, err)
		}
	}
}

func TestNumber(t *testing.T) {
	in, _ := input(`{"cents":1250,"zero":0,"text":"3","items":[1,2]}`)
	for source, want := range map[string]float64{`args.cents / 100`: 12.5, `size(args.items)`: 2, `-args.cents`: -1250, `1`: 1} {
		if got, err := expr.Number(source, in); err != nil || got != want {
			t.Errorf("%s: %v, %v", source, got, err)
		}
	}
	for _, source := range []string{`args.text`, `args.other`, `args.cents / args.zero`, `args.zero / args.zero`} {
		if got, err := expr.Number(source, in); err == nil {
			t.Errorf("%s is %v", source, got)
		}
	}
}

func TestMistakesAreFoundBeforeACall(t *testing.T) {
	for source, want := range map[string]string{
		`amount > 50`:                 "undeclared reference to 'amount'",
		`args.amount > 50 and true`:   "at character 18",
		`args.amount = 50`:            "at character 13",
		``:                            "Syntax error",
		`args.amount > "500"`:         "without quotes",
		`"-9.50" <= args.amount`:      "without quotes",
		`size(args)`:                  "not true or false",
		`requester.usr == "a"`:        "requester has no usr",
		`requester.user == 42`:        "no matching overload",
		`args.to.matches("(")`:        "invalid",
		strings.Repeat("true||", 400): "at most 2000",
	} {
		if err := expr.CheckBool(source); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%.40s: got %v, want %q", source, err, want)
		}
	}
	if expr.CheckNumber(`args.amount > 1`) == nil {
		t.Error("a condition is taken for a number")
	}
}

func FuzzBool(f *testing.F) {
	f.Add(`args.items.exists(i, i.n * 2 in [1, 2]) || args.a == "b"`, `{"items":[{"n":1}],"A":null}`)
	f.Fuzz(func(t *testing.T, source, args string) {
		in, err := input(args)
		if err != nil {
			return
		}
		if _, err := expr.Bool(source, in); err == nil && expr.CheckBool(source) != nil {
			t.Errorf("%q is refused, and has a value", source)
		}
	})
}
