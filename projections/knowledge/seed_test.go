package knowledge_test

import "flag"

// Some tests require that their draws reach certain cases, which a random seed would miss now and then.
// -rapid.seed=N and RAPID_SEED choose another.
func init() {
	if seed := flag.Lookup("rapid.seed").Value; seed.String() == "0" {
		_ = seed.Set("1")
	}
}
