package systemfile

import (
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/internal/base/placeholder"
)

var headerName = regexp.MustCompile(`^[\w-]+$`)

// headers reads the headers of HTTP requests. Their values may contain placeholders.
func (r *reader) headers(n *yaml.Node) (map[string]string, error) {
	all := map[string]string{}
	err := r.pairs(n, "headers like Accept: application/json", func(name string, v *yaml.Node) error {
		value, err := r.Text(v)
		switch name = http.CanonicalHeaderKey(name); {
		case err != nil:
			return err
		case !headerName.MatchString(name) || strings.ContainsAny(value, "\r\n\x00"):
			return r.Errorf(v, "the header %.80q needs a name of letters, digits and dashes, and a value of one line", name)
		case strings.HasSuffix(name, "Idempotency-Key"):
			return r.Errorf(v, "with the header %s, faultline's HTTP library may repeat a request; use a client program", name)
		}
		all[name] = value
		return nil
	})
	return all, err
}

// commonHeaders reads client.headers. They apply to all requests, so their only placeholders are options.
func (r *reader) commonHeaders(n *yaml.Node) (err error) {
	r.d.client.headers, err = r.headers(n)
	r.later = append(r.later, func() error {
		for _, value := range r.d.client.headers {
			if hasOtherThanOptions(value) {
				return r.Errorf(n, "these headers can contain no placeholder other than {{.Options.NAME}}; "+
					"give the others with a single request")
			}
			if _, err := placeholder.Expand(value, sample(nil, r.d.options).value); err != nil {
				return r.Errorf(n, "%w", err)
			}
		}
		return nil
	})
	return err
}

// withHeaders returns the request with further headers. Its own ones count first.
func (q request) withHeaders(common map[string]string) request {
	all := map[string]string{}
	maps.Copy(all, common)
	maps.Copy(all, q.headers)
	q.headers = all
	return q
}

// texts returns the parts of the request that may contain placeholders.
func (q request) texts() []string {
	return slices.AppendSeq([]string{q.path, q.body, q.value}, maps.Values(q.headers))
}

// setHeaders fills in the headers of a request.
func (q request) setHeaders(to *http.Request, values placeholder.Values) error {
	for name, template := range q.headers {
		value, err := placeholder.Expand(template, values)
		if err != nil {
			return err
		}
		if name == "Host" { // net/http ignores it among the others
			to.Host = value
		}
		to.Header.Set(name, value)
	}
	return nil
}
