package systemfile

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/clients/clientprogram"
	"github.com/faultline-dev/faultline/clients/internal/anyserver"
	"github.com/faultline-dev/faultline/cluster"
)

// awayFor is the number of requests after which a session asks its own node again. Most requests then
// reach the leader, and followers are still tested.
const awayFor = 20

// endpoint is a node's HTTP server.
type endpoint struct {
	node, base string
	http       *http.Client
	// isGuess is set if a redirect has led here without naming this node.
	isGuess bool
}

// httpRoute chooses the node for each request of a session. A node that redirects even reads serves no
// clients, so later requests try the next node. Only a status in client.follow makes it repeat a
// request. None goes to an address outside the cluster, which could be any server's.
type httpRoute struct {
	endpoints []endpoint // the session's own node is the first
	cluster   cluster.Cluster
	at        int
	away      int // requests since the last one to the session's own node
	// badGuesses counts, for all sessions, the requests that have failed at a node which no redirect had named.
	badGuesses *atomic.Uint32
}

func newHTTPRoute(t clients.Target, port string, badGuesses *atomic.Uint32) httpRoute {
	nodes := []cluster.Node{t.Node}
	if t.Cluster != nil {
		isOwn := func(n cluster.Node) bool { return n.Name == t.Node.Name }
		nodes = append(nodes, slices.DeleteFunc(slices.Clone(cluster.Serving(t.Cluster)), isOwn)...)
	}
	r := httpRoute{cluster: t.Cluster, badGuesses: badGuesses}
	for _, n := range nodes {
		client, base := newHTTPClient(clients.AccessTo(t.Cluster), n.Ports[port])
		r.endpoints = append(r.endpoints, endpoint{node: n.Name, base: base, http: client})
	}
	return r
}

// next returns where a request goes. Final reads must ask each node itself.
func (r *httpRoute) next(final bool) endpoint {
	r.away++
	if final || r.at == 0 || r.away > awayFor {
		r.at, r.away = 0, 0
	}
	return r.endpoints[r.at]
}

// answered takes the status of the last request, which was for the operation f.
func (r *httpRoute) answered(f string, status int) {
	if clientprogram.OnlyReads(f) && status >= http.StatusMultipleChoices && status < http.StatusBadRequest {
		r.at = (r.at + 1) % len(r.endpoints)
	}
}

// redirected returns the node that a redirect names. If no node has that address, it guesses one that was not tried
// yet. After a bad guess it begins with another node, or one that is cut off would always hide the leader.
func (r *httpRoute) redirected(location string, tried []string) (_ endpoint, found bool) {
	named := r.locate(location)
	first := int(r.badGuesses.Load()) % len(r.endpoints)
	for _, e := range slices.Concat(r.endpoints[first:], r.endpoints[:first]) {
		if (named == "" || e.node == named) && !slices.Contains(tried, e.node) {
			e.isGuess = named == ""
			return e, true
		}
	}
	return endpoint{}, false
}

// failed notes that a request has ended at a node with an error other than a redirect.
func (r *httpRoute) failed(at endpoint) {
	if at.isGuess {
		r.badGuesses.Add(1)
	}
}

// locate returns the name of the node at a URL, or "".
func (r *httpRoute) locate(location string) string {
	u, err := url.Parse(location)
	if err != nil || u.Host == "" || r.cluster == nil {
		return ""
	}
	for _, e := range r.endpoints {
		if strings.HasSuffix(e.base, "//"+u.Host) {
			return e.node
		}
	}
	return cmp.Or(anyserver.Locate(r.cluster, u.Host), anyserver.Locate(r.cluster, u.Hostname()))
}
