package isolation

// Toolchains returns what shows for a user with that HOME, and these home folders.
func Toolchains(home string, homes ...string) []string {
	return account{home: home, homes: homes}.toolchains(nil)
}
