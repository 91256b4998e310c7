package systemfile

import (
	"cmp"
	"errors"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/cluster"
	"github.com/faultline-dev/faultline/options"
)

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// place contains the values of the placeholders for one node.
type place struct {
	node, data string
	listen     map[string]string // port → address
	nodes      []string          // names of all nodes, in order
	dial       map[string]map[string]string
	options    map[string]string
	files      string // the folder of nodes.files
	lists      map[string]nodeList
	// members are the nodes that a call changes. reach returns where this node reaches a port of one of them.
	members []string
	reach   func(node, port string) string
	ipOf    func(node string) string
}

func placeOf(l cluster.Launch) place {
	return place{node: l.Node, data: l.Dir, listen: l.Listen, nodes: l.Nodes, dial: l.Dial, options: l.Options}
}

// placeholders returns the placeholders that place.value supports, for error messages.
func placeholders() []string {
	return []string{
		"Node", "Number", "Data", "Files", "Listen.PORT", "Port.PORT", "Peers.PORT", "Nodes.PORT", "Advertise.PORT",
		"First.PORT", "FirstHost.PORT", "FirstPort.PORT", "Options.NAME", "List.NAME",
	}
}

// value returns the value of the placeholder {{.name}} or {{.name.field}}.
func (p place) value(name, field string) (string, error) {
	switch name {
	case "Node":
		return p.node, nil
	case "Number": // number of the node; the first is 1
		return strconv.Itoa(slices.Index(p.nodes, p.node) + 1), nil
	case "Data":
		return p.data, nil
	case "Files":
		return p.files, nil
	case "Member", "MemberNumber", "MemberAddress", "MemberIP", "Members":
		return p.member(name, field)
	case "Options":
		v, ok := p.options[field]
		if !ok {
			return "", options.Unknown("option", field, sortedKeys(p.options))
		}
		return v, nil
	case "List":
		return p.list(field)
	case "Arguments":
		return "", errors.New("{{.Arguments}} can only be one whole word of nodes.command, after the program")
	case "Listen", "Port", "Peers", "Nodes", "Advertise", "First", "FirstHost", "FirstPort":
	default:
		return "", options.Unknown("placeholder", name, placeholders())
	}
	listen, ok := p.listen[field]
	if !ok {
		return "", options.Unknown("port", field, sortedKeys(p.listen))
	}
	switch name {
	case "Listen":
		return listen, nil
	case "Port":
		_, port, err := net.SplitHostPort(listen)
		return port, err
	case "Advertise":
		return p.address(p.node, field), nil
	case "First":
		return p.address(p.first(), field), nil
	case "FirstHost":
		host, _, err := net.SplitHostPort(p.address(p.first(), field))
		return host, err
	case "FirstPort":
		_, port, err := net.SplitHostPort(p.address(p.first(), field))
		return port, err
	}
	var all []string
	for _, n := range p.nodes {
		addr := p.dial[n][field]
		switch {
		case name == "Peers" && n != p.node:
			all = append(all, addr)
		case name == "Nodes" && addr == "": // the node itself
			all = append(all, n+"="+listen)
		case name == "Nodes":
			all = append(all, n+"="+addr)
		}
	}
	return strings.Join(all, ","), nil
}

// address returns where this node reaches a port of a node, which may be itself.
func (p place) address(node, port string) string { return cmp.Or(p.dial[node][port], p.listen[port]) }

func (p place) first() string {
	if len(p.nodes) == 0 {
		return p.node
	}
	return p.nodes[0]
}

// sample returns dummy placeholder values, so that templates can be validated before a cluster
// starts.
func sample(ports []cluster.Port, known []options.Option) place {
	p := place{node: "n1", nodes: []string{"n1", "n2"}, listen: map[string]string{}, options: map[string]string{}, dial: map[string]map[string]string{"n2": {}}}
	for _, port := range ports {
		p.listen[port.Name], p.dial["n2"][port.Name] = clientprogram.Nowhere, clientprogram.Nowhere
	}
	for _, o := range known {
		p.options[o.Name] = o.Default
	}
	return p
}
