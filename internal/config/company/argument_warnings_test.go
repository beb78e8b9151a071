package company_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

const rentalServers = `company: {name: Velo}
servers:
  crm: {url: "https://crm.example"}
  velo:
    url: https://velo.example
    operations:
      stock: {method: GET, path: /stock}
      booking: {method: GET, path: "/bookings/{id}", args: {properties: {id: {}, customer_id: {}}}}
      user: {method: GET, path: "/users/{id}", args: {properties: {id: {}}}}
      cards: {method: GET, path: "/users/{id}/cards", args: {properties: {id: {}}}}
      waive:
        method: POST
        path: /waive
        args:
          properties:
            customerId: {type: integer}
            amount: {type: number}
            note: {type: [string, "null"]}
            days: {enum: [1, 7]}
            country: {anyOf: [{enum: [DE, AT]}, {const: CH}, {type: "null"}]}
            tags: {type: array, items: {enum: [vip]}}
            pair: {type: array, prefixItems: [{type: string}], items: {type: number}}
            items: {type: array, items: {type: object, properties: {price: {type: number}}, additionalProperties: false}}
            open: {type: object, properties: {price: {type: number}}}
            keyed: {type: object, patternProperties: {"^a": {}}, additionalProperties: false}
`

func rental(keys string) string {
	return rentalServers + `roles:
  - {handle: ada, kind: human}
  - {handle: desk, runner: {model: {style: chat, prompt: Help.}}, servers: [velo, crm], supervisor: ada, budget: {turns: {day: 9}},
     memory: {scope: conversation}, seat_tools: [], web: {origins: ["https://velo.example"], secret: sign-in}, ` + keys + "}"
}

// checkOnlyWarning expects a valid document with just that warning, or with none if want is "".
func checkOnlyWarning(t *testing.T, doc, want string) {
	t.Helper()
	if _, err := company.Parse("", []byte(doc)); err != nil {
		t.Fatal(err)
	}

	got := company.Warnings("", []byte(doc))
	if len(got) != min(len(want), 1) || !strings.Contains(got.Error(), want) {
		t.Errorf("got %q, want %q", got.Error(), want)
	}
}

func TestSlipsInConditions(t *testing.T) {
	for when, want := range map[string]string{
		`has(args.amont) && args.amont > 10`: "write amount",
		`"amont" in args`:                    "write amount",
		`args["AMOUNT"] > 1`:                 "write amount",
		`args.eur > 1`:                       "write one of amount, country",
		`args.amount.eur > 1`:                `no argument "amount.eur"`,
		`args.items.exists(i, i.prise > 1)`:  `no argument "items[].prise"`,
		`args.items[0].prise > 1`:            "write price",
		`args.country == "de"`:               "write DE",
		`!(args.country in ["DE", "ch"])`:    "write CH",
		`"VIP" in args.tags`:                 "write vip",
		`3 != args.days`:                     "args.days is never 3",
		`args.note > 1`:                      "used as a number",
		`args.open.price == "1"`:             "used as a string",
		`args.customerId != requester.user`:  "used as a string",
		`args.amount`:                        "used as a boolean",
		`args.amount > 1.000`:                "write 1000",
		`requester.channel == "e-mail"`:      "write email",
		`requester.issuer != "web:dask"`:     "write web:desk",
		`"usr" in requester`:                 "write user",

		`args.amount * 1.075 > 50 || args.note == "a 1.000 b"`:           "",
		`has(args.amount) == true && args.amount != null`:                "",
		`double(args.note) > 1 || args.customerId in [42, "42"]`:         "",
		`args.days == 7 || args.days > 3 || args.country == "CH"`:        "",
		`args.open.prise > 1 || args.keyed.a > 1 || "a" in args.open`:    "",
		`args.tags == ["vip"] || args.pair[0] == "a"`:                    "",
		`args.items.exists(args, args.price > 1)`:                        "",
		`args.items.all(i, args.tags.all(i, i == "vip") && i.price > 1)`: "",
		`args.items.map(i, {"a": i}).exists(i, i.a.price > 1)`:           "",
		`args.exists(k, k == "note" && args[k] == "a")`:                  "",
		`requester.issuer in ["web:desk", "token:shop", ""]`:             "",
		`requester.channel == "api" && requester.user.startsWith("a")`:   "",
	} {
		t.Run(when, func(t *testing.T) {
			checkOnlyWarning(t, rental("rules: [{tool: velo__waive, then: deny, when: '"+when+"'}]"), want)
		})
	}
}

func TestSlipsInRoles(t *testing.T) {
	const bound = "bind: {velo__booking: {customer_id: requester.user}}, "
	rule := func(tool, keys string) string { return "rules: [{tool: '" + tool + "', then: deny, " + keys + "}]" }

	for _, c := range []struct{ keys, want string }{
		{rule("velo__waive", "total: {of: args.amont, day: 9}"), "write amount"},
		{rule("velo__waive", "total: {of: args.note, day: 9}"), "used as a number"},
		{rule("crm__pay", "total: {day: 9.000}"), "write 9000"},
		{rule("crm__pay", `when: 'requester.channel == "mail"'`), "write email"},
		{rule("velo__*", "when: has(args.amont)"), "write amount"},
		{rule("velo__*", "when: args.amount > 1"), "missing in calls of velo__stock, velo__booking"},
		{rule("velo__*", "when: args.amount > 1") + ", tools: {velo: [waive]}", ""},
		{rule("velo__*", "when: has(args.amount), total: {of: args.amount, day: 9.50}"), ""},
		{rule("velo__wave", "when: args.amount > 1"), "can match no tool"},
		{rule("*", "when: has(args.eur)"), ""},
		{rule("crm__pay", "when: args.eur > 1"), ""},

		{"bind: {velo__booking: {customer: requester.user}}", "write customer_id"},
		{"bind: {'velo__*': {id: requester.user}}", "cannot use velo__stock, velo__waive"},
		{"bind: {'velo__*': {id: requester.user}}, tools: {velo: [velo__user, 'card*']}", ""},
		{"bind: {'crm__*': {customer: requester.user}}", ""},
		{"bind: {velo__user: {id: requester.user}}", "choose it for velo__cards"},
		{"bind: {velo__user: {id: requester.user}, velo__cards: {id: requester.user}}", ""},
		{"bind: {velo__booking: {customer_id: requester.user}, crm__get: {customer_id: requester.user}}", "choose it for velo__waive"},
		{"bind: {velo__booking: {customer_id: requester.user}, velo__waive: {customerId: requester.user}}", ""},
		{bound + rule("velo__waive", "when: args.amount > 1"), "choose it for velo__waive"},
		{bound + rule("velo__waive", "total: {day: 1}"), "choose it for velo__waive"},
		{bound + rule("velo__waive", "when: string(args.customerId) != requester.user"), ""},
		{bound + rule("velo__waive", "reason: Never."), ""},
		{bound + "approve: [velo__waive]", ""},
		{bound + "tools: {velo: [booking]}", ""},

		{"approval_titles: {velo__waive: 'Waive {amont}'}", "write amount"},
		{"approval_titles: {velo__waive: 'Waive {items.price}'}", "shows ?"},
		{"approval_titles: {velo__waive: 'Waive {args.amount}'}", "only rules write"},
		{"approval_titles: {'velo__*': '{amount} {open.any}', crm__pay: '{eur}', send: '{to}'}", ""},
	} {
		t.Run(c.keys, func(t *testing.T) { checkOnlyWarning(t, rental(c.keys), c.want) })
	}
}

func TestSlipsInSchemas(t *testing.T) {
	for schema, want := range map[string]string{
		"{type: number, max: 100}":            "write maximum",
		"{type: string, max: 100}":            "write maxLength",
		"{type: array, max: 100}":             "write maxItems",
		"{type: array, maxLength: 3}":         "checks nothing for the type array",
		"{items: {anyOf: [{max_length: 3}]}}": "write maxLength",
		"{type: object, zip: {type: string}}": "move it into properties",
		"{type: number, maximum: 1.000}":      "write 1000",

		"{type: [integer, string], maximum: 1.125, maxLength: 3}":                  "",
		"{type: string, format: email, example: a, x-max: 1, $comment: a}":         "",
		"{properties: {max: {}, type: true}, default: {max: 1}, enum: [{max: 1}]}": "",
	} {
		t.Run(schema, func(t *testing.T) { checkOnlyWarning(t, rentalServers+"            more: "+schema+"\nroles: []", want) })
	}
}

// The checks pair what was read with its place in the document, which must not panic if a part could not be read.
func FuzzSlips(f *testing.F) {
	for _, keys := range []string{
		"rules: [7, {when: 'args.', total: {of: []}}, {tool: velo__waive, when: args.eur}]",
		"rules: {a: b}, bind: [[a]], approval_titles: {velo__waive: '{eur}'}",
		"approval_titles: {velo__waive: '{eur}'}, approval_titles: {}",
		"rules: [{tool: send}], rules: []",
	} {
		f.Add(keys)
	}
	f.Add(`rules: [{tool: 'velo__*', then: deny, when: 'args.items.exists(i, i["a"] in [1]) || has(args.b)'}], bind: {'*': {id: requester.user}}`)

	f.Fuzz(func(t *testing.T, keys string) {
		for _, w := range company.Warnings("", []byte(rental(keys))) {
			if w.Message == "" {
				t.Errorf("a warning says nothing: %+v", w)
			}
		}
	})
}
