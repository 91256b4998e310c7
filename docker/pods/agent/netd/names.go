package netd

import (
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/faultline-dev/faultline/docker/pods/agent"
)

// directory is the name server of one node.
type directory struct {
	mu    sync.Mutex
	hosts []agent.Host
	// hidden has the nodes whose names do not resolve.
	hidden map[string]bool
	// turn counts the answers with several addresses.
	turn int
}

// open makes the programs of the node ask the directory, until conn is closed.
func (d *directory) open(conn net.PacketConn, hosts []agent.Host) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.hosts, d.hidden = hosts, map[string]bool{}
	go d.serve(conn)
	return os.WriteFile("/etc/resolv.conf", []byte("nameserver "+agent.NameServer+"\n"), 0o644) // the pod's containers share it
}

// hide handles OpHide and OpReveal.
func (d *directory) hide(nodes []string, hidden bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, h := range d.hosts {
		if slices.Contains(nodes, h.Node) {
			d.hidden[h.Node] = hidden
		}
	}
}

func (d *directory) serve(conn net.PacketConn) {
	packet := make([]byte, 1<<12)
	for {
		n, from, err := conn.ReadFrom(packet)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		var query dnsmessage.Message
		if query.Unpack(packet[:n]) != nil || len(query.Questions) != 1 {
			continue
		}
		reply, delay := d.answer(query.Questions[0])
		reply.ID, reply.RecursionDesired = query.ID, query.RecursionDesired
		if packed, err := reply.Pack(); err == nil {
			time.AfterFunc(delay, func() { _, _ = conn.WriteTo(packed, from) }) // after an error, the program asks again
		}
	}
}

// answer returns the addresses for a name, or the name for an address. As in Docker, replicas take turns at coming first.
func (d *directory) answer(q dnsmessage.Question) (reply dnsmessage.Message, delay time.Duration) {
	reply.Header = dnsmessage.Header{Response: true, RecursionAvailable: true, RCode: dnsmessage.RCodeNameError}
	reply.Questions = []dnsmessage.Question{q}
	isAsked := func(name string) bool { return strings.EqualFold(strings.TrimSuffix(name, ".")+".", q.Name.String()) }
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, h := range d.hosts {
		ip := h.Address.As4()
		hasName, hasAddress := slices.ContainsFunc(h.Names, isAsked), isAsked(fmt.Sprintf("%d.%d.%d.%d.in-addr.arpa", ip[3], ip[2], ip[1], ip[0]))
		if d.hidden[h.Node] && hasName {
			delay = h.Delay
		}
		if d.hidden[h.Node] || !hasName && !hasAddress {
			continue
		}
		reply.RCode = dnsmessage.RCodeSuccess
		record := dnsmessage.Resource{Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class}}
		switch first, err := dnsmessage.NewName(h.Names[0] + "."); {
		case hasName && q.Type == dnsmessage.TypeA:
			record.Body = &dnsmessage.AResource{A: ip}
		case hasAddress && q.Type == dnsmessage.TypePTR && err == nil:
			record.Body = &dnsmessage.PTRResource{PTR: first}
		default:
			continue
		}
		reply.Answers = append(reply.Answers, record)
	}
	if count := len(reply.Answers); count > 1 {
		d.turn++
		first := d.turn % count
		reply.Answers = slices.Concat(reply.Answers[first:], reply.Answers[:first])
	}
	return reply, delay
}
