package company

import "github.com/seat-tenure/tenure/company/strictyaml"

func readBase(fields strictyaml.Map) string {
	n, has := fields.Get("base")
	if !has {
		return ""
	}
	name, _ := n.Scalar()

	return name
}
