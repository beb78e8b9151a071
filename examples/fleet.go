package examples

import _ "embed" // the file below is part of the binary

// FleetCompany is fleet/company.yaml: six seats that echo their mail. It is what `tenure init` writes by default.
//
//go:embed fleet/company.yaml
var FleetCompany []byte
