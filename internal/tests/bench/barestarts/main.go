// Barestarts starts a server again and again, and prints how often it has responded. It is the baseline of the
// benchmark of crash states, and runs in the server's image:
//
//	barestarts DURATION ADDRESS REQUEST REPLY PROGRAM [ARGUMENT...]
package main

import (
	"bytes"
	"context"
	"fmt"
	"log"
	"net"
	"os"
	"os/exec"
	"time"
)

func main() {
	const leastArguments = 6
	if len(os.Args) < leastArguments {
		log.Fatal("expected a duration, an address, a request, a part of its reply, and a command")
	}
	lasts, err := time.ParseDuration(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), lasts)
	defer cancel()
	starts := 0
	for ctx.Err() == nil {
		server := exec.CommandContext(ctx, os.Args[5], os.Args[6:]...) //nolint:gosec // the benchmark's own command
		if err := server.Start(); err != nil {
			break
		}
		for ctx.Err() == nil && !responds(ctx, os.Args[2], os.Args[3], os.Args[4]) {
			time.Sleep(time.Millisecond)
		}
		if ctx.Err() == nil {
			starts++
		}
		_ = server.Process.Kill()
		_ = server.Wait() // it was killed
	}
	fmt.Fprintln(os.Stdout, starts)
}

func responds(ctx context.Context, address, request, want string) bool {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
	if err != nil {
		return false
	}
	defer conn.Close()
	deadline, _ := ctx.Deadline()
	if conn.SetDeadline(deadline) != nil {
		return false
	}
	if _, err := conn.Write([]byte(request)); err != nil {
		return false
	}
	reply := make([]byte, 4096)
	n, _ := conn.Read(reply)
	return bytes.Contains(reply[:n], []byte(want))
}
