package strictyaml_test

import (
	"fmt"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

func ExampleParse() {
	root, report, ok := strictyaml.Parse("shop.yaml", []byte("orders: 2k\nopen: maybe"), 1<<10)
	if !ok {
		fmt.Println(report.Err())
		return
	}
	fields, _ := root.Fields("orders", "open")
	if n, has := fields.Get("orders"); has {
		fmt.Println(n.Int())
	}
	if n, has := fields.Get("open"); has {
		fmt.Println(n.Bool())
	}
	fmt.Println(report.Err())
	// Output:
	// 2000 true
	// false false
	// shop.yaml:2:7: open: is text, not true or false; write true or false
}
