//go:build unix

// Package usersystems_test performs whole runs with users' own systems and client programs. In the packages that they
// test, they would make go test compile the engine once more.
package usersystems_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"

	"github.com/faultline-dev/faultline/internal/tests/goroutines"
)

// relayBug is the variable that makes the test binary a client program.
const relayBug = "RELAY_BUG"

func TestMain(m *testing.M) {
	if bug, isProgram := os.LookupEnv(relayBug); isProgram {
		relay(bug)
		return
	}
	if habits, isNode := os.LookupEnv(toyHabits); isNode {
		fmt.Fprintln(os.Stderr, serveToy(habits))
		os.Exit(1)
	}
	goroutines.MustEnd(m)
}

// relay is a client program that leaves all answers to its node, which gets the same lines. It has the
// given bug, if any. Its first answer is the variable GREETING.
func relay(bug string) {
	in := bufio.NewReader(os.Stdin)
	first, _ := in.ReadBytes('\n')
	var h struct {
		Address string `json:"address"`
	}
	_ = json.Unmarshal(first, &h)
	fmt.Println(os.Getenv("GREETING"))
	node, err := net.Dial("tcp", h.Address)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	if strings.Contains(os.Getenv("GREETING"), "connects") {
		fmt.Println(`{"ready":true,"server_version":"1.2"}`)
	}
	go func() { _, _ = io.Copy(os.Stdout, node) }()
	for line, err := in.ReadString('\n'); err == nil; line, err = in.ReadString('\n') {
		switch how, f, _ := strings.Cut(bug, "@"); {
		case !strings.Contains(line, `"f":"`+f+`"`):
			_, _ = io.WriteString(node, line)
		case how == "crash":
			fmt.Fprintln(os.Stderr, "out of ideas")
			os.Exit(3)
		case how == "garbage":
			fmt.Println("DEBUG here")
		}
	}
}
