package chaos_test

import (
	"os"
	"testing"
)

// agentArg makes the test binary behave as the seats' program.
const agentArg = "robust-agent"

// orphanArg makes it what such a program leaves behind.
const orphanArg = "robust-orphan"

// clerkArg makes it the program of a seat with many conversations.
const clerkArg = "robust-clerk"

func TestMain(m *testing.M) {
	if len(os.Args) == 2 && os.Args[1] == clerkArg {
		os.Exit(runClerk())
	}
	if len(os.Args) == 3 && os.Args[1] == agentArg {
		os.Exit(runAgent(os.Args[2]))
	}
	if len(os.Args) == 4 && os.Args[1] == orphanArg {
		os.Exit(runOrphan(os.Args[2], os.Args[3]))
	}
	// Where ip and nft are, and users other than root do not look.
	if err := os.Setenv("PATH", os.Getenv("PATH")+":/usr/sbin:/sbin"); err != nil {
		panic(err)
	}
	os.Exit(m.Run())
}
