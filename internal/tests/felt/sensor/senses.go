package main

import (
	"bytes"
	"errors"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/faultline-dev/faultline/internal/tests/felt/alarm"
)

const (
	tick = 20 * time.Millisecond
	// long is a delay that a busy machine rarely causes.
	long = 600 * time.Millisecond
)

// watchProcess notices that the process was stopped, and that the clients have fallen silent.
func (n *node) watchProcess() {
	for {
		start := time.Now()
		time.Sleep(tick)
		if time.Since(start) > long {
			n.raise(alarm.Stopped)
		}
		if n.silence.Add(1) > int64(long/tick) && n.served.Load() {
			n.raise(alarm.Deserted)
		}
	}
}

// ping notices that a peer answers late or not at all, and that its clock differs.
func (n *node) ping(address string) {
	for met := false; ; time.Sleep(2 * tick) {
		start := time.Now()
		answer, err := call(http.MethodPost, address+"/ping", strings.Repeat(".", 16<<10))
		theirs, _ := strconv.ParseInt(answer, 10, 64)
		switch {
		case met && (err != nil || time.Since(start) > long):
			n.raise(alarm.Late)
		case err == nil && (theirs < start.Add(-long).UnixNano() || theirs > time.Now().Add(long).UnixNano()):
			n.raise(alarm.Clock)
		}
		met = met || err == nil
	}
}

// send sends numbered datagrams to a peer.
func (n *node) send(address string) {
	var c net.Conn
	for number := 0; ; number++ {
		time.Sleep(tick / 2)
		if c == nil {
			c, _ = net.Dial("udp", address) //nolint:noctx // sends nothing
		} else {
			_, _ = fmt.Fprint(c, number)
		}
	}
}

// receive notices datagrams that are lost, repeated or out of order.
func (n *node) receive(listen string) {
	c, err := net.ListenPacket("udp", listen) //nolint:noctx // does not wait
	if err != nil {
		log.Fatal(err)
	}
	last, buffer := map[string]int{}, make([]byte, 32)
	for {
		size, from, err := c.ReadFrom(buffer)
		if err != nil {
			log.Fatal(err)
		}
		number, _ := strconv.Atoi(string(buffer[:size]))
		switch before, known := last[from.String()]; {
		case !known:
		case number == before:
			n.raise(alarm.Repeated)
		case number < before:
			n.raise(alarm.Reordered)
		case number > before+1:
			n.raise(alarm.Gap)
		}
		last[from.String()] = max(last[from.String()], number)
	}
}

// watchDisk appends to a file that it never syncs, and keeps that file's length in one that it does.
func (n *node) watchDisk(dir string) {
	loose, kept := filepath.Join(dir, "loose"), filepath.Join(dir, "kept")
	if text, err := os.ReadFile(kept); err == nil {
		n.raise(alarm.Restarted)
		length, _ := strconv.Atoi(string(text))
		if content, _ := os.ReadFile(loose); bytes.Count(content, []byte(".")) < length { // a cut can leave zeros
			n.raise(alarm.Forgot)
		}
	}
	a, errA := os.Create(loose)
	b, errB := os.Create(kept)
	folder, errC := os.Open(dir)
	if err := errors.Join(errA, errB, errC, folder.Sync()); err != nil {
		log.Fatal(err)
	}
	for length := 0; ; time.Sleep(2 * tick) {
		size, errA := a.WriteString(strings.Repeat(".", 1024))
		length += size
		start, text := time.Now(), fmt.Appendf(nil, "%012d", length)
		_, errB := b.WriteAt(text, 0)
		err := errors.Join(errA, errB, b.Sync())
		switch again, _ := os.ReadFile(kept); {
		case err != nil:
			n.raise(alarm.Failed)
		case !bytes.Equal(again, text):
			n.raise(alarm.Damaged)
		case time.Since(start) > long:
			n.raise(alarm.Slow)
		}
	}
}
