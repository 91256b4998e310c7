// Server is the store under test: registers on HashiCorp's Raft library, served over HTTP.
//
//	server CONFIGURATION [bootstrap]
//	server leader n1=ADDRESS,n2=ADDRESS
package main

import (
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
)

// timeout limits what the server waits for. It is below faultline's timeout of an operation.
const timeout = 800 * time.Millisecond

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	if os.Args[1] == "leader" {
		printLeader(os.Args[2])
		return
	}
	settings, voters := readConfiguration(os.Args[1])
	data := &registers{values: map[string]string{}}
	node := start(settings, data)
	if len(os.Args) > 2 {
		must(0, node.BootstrapCluster(voters).Error())
	}
	server := http.Server{Addr: settings["http"], Handler: routes(node, data), ReadHeaderTimeout: time.Minute}
	log.Fatal(server.ListenAndServe())
}

func readConfiguration(file string) (settings map[string]string, voters raft.Configuration) {
	settings = map[string]string{}
	for line := range strings.Lines(string(must(os.ReadFile(file)))) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		settings[name] = value
		if id, address, _ := strings.Cut(value, "="); name == "voter" {
			voters.Servers = append(voters.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(address)})
		}
	}
	return settings, voters
}

func start(settings map[string]string, data *registers) *raft.Raft {
	c := raft.DefaultConfig()
	c.LocalID, c.LogLevel = raft.ServerID(settings["id"]), "INFO"
	c.HeartbeatTimeout = must(time.ParseDuration(settings["heartbeat"]))
	c.ElectionTimeout, c.LeaderLeaseTimeout = c.HeartbeatTimeout, c.HeartbeatTimeout/2
	c.SnapshotThreshold = must(strconv.ParseUint(settings["snapshot-after"], 10, 64))
	c.TrailingLogs, c.SnapshotInterval = c.SnapshotThreshold, time.Second

	const snapshotsKept, connections = 2, 3
	logs := must(raftboltdb.NewBoltStore(filepath.Join(settings["data"], "raft.db")))
	snapshots := must(raft.NewFileSnapshotStore(settings["data"], snapshotsKept, os.Stderr))
	address := must(net.ResolveTCPAddr("tcp", settings["raft"]))
	transport := must(raft.NewTCPTransport(settings["raft"], address, connections, 2*time.Second, os.Stderr))
	return must(raft.NewRaft(c, data, logs, logs, snapshots, transport))
}

// printLeader prints the name of the first node that answers as only a leader does.
func printLeader(nodes string) {
	leaders := make(chan string)
	for node := range strings.SplitSeq(nodes, ",") {
		name, address, _ := strings.Cut(node, "=")
		go func() {
			answer, err := http.Get("http://" + address + "/members")
			if err == nil && answer.StatusCode == http.StatusOK {
				leaders <- name
			}
		}()
	}
	select {
	case name := <-leaders:
		fmt.Println(name)
	case <-time.After(timeout):
		log.Fatal("no node leads")
	}
}

func bodyOf(r *http.Request) string {
	body, _ := io.ReadAll(r.Body) // a client that has gone gets no answer
	return string(body)
}
