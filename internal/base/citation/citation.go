// Package citation builds the addresses of the pages that results cite: issues in trackers, and faultline's manual.
package citation

import (
	"cmp"
	"net/url"
	"regexp"
	"strings"

	"github.com/faultline-dev/faultline/internal/base/build"
)

const (
	docsFolder   = "/blob/main/docs/"
	findingsPage = "findings.md#"
)

// Manual returns the address of the folder docs, in the repository from which faultline was built.
func Manual() string {
	return "https://github.com/" + cmp.Or(build.Repository(), "faultline-dev/faultline") + docsFolder
}

// IsUnpublished reports whether an address leads into the manual of a build whose repository is not known.
func IsUnpublished(address string) bool {
	return build.Repository() == "" && strings.HasPrefix(address, Manual())
}

var (
	onGitHub = regexp.MustCompile(`^(\w[\w.-]*/\w[\w.-]*)#(\d+)$`)
	atApache = regexp.MustCompile(`^(ZOOKEEPER|KAFKA|CASSANDRA)-\d+$`)
)

// Issue returns the address of an entry in a tracker, such as "etcd-io/etcd#18667" or "ZOOKEEPER-2846".
// It returns "" for any other reference.
func Issue(reference string) string {
	if m := onGitHub.FindStringSubmatch(reference); m != nil {
		// GitHub redirects this address if the number belongs to a pull request.
		return "https://github.com/" + m[1] + "/issues/" + m[2]
	}
	if atApache.MatchString(reference) {
		return "https://issues.apache.org/jira/browse/" + reference
	}
	return ""
}

// Finding returns the address of a section in the list of the defects that faultline has found.
func Finding(anchor string) string { return Manual() + findingsPage + anchor }

// IsFinding reports whether an address leads to that list, in any repository.
func IsFinding(address string) bool { return strings.Contains(address, docsFolder+findingsPage) }

// Safe returns an address if a report may link to it, and otherwise "". A stored run can come from
// anybody, so its addresses could run a script, or break out of a link in Markdown.
func Safe(address string) string {
	unsafe := func(r rune) bool { return r <= ' ' || r > '~' || strings.ContainsRune("\"'<>()[]`\\|", r) }
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "https" || u.Host == "" || u.User != nil || strings.ContainsFunc(address, unsafe) {
		return ""
	}
	return address
}
