package systemfile

import (
	"path"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/base/strictyaml"
)

// isComposeFile reports whether a document has the services of a Compose file, and not the client of a system file.
func isComposeFile(doc *yaml.Node) bool {
	doc = strictyaml.Resolve(doc)
	keys := map[string]bool{}
	for i := 0; doc.Kind == yaml.MappingNode && i < len(doc.Content); i += 2 {
		keys[doc.Content[i].Value] = true
	}
	return keys["services"] && !keys["client"]
}

// compose reads the field "compose": the path of a Compose file, or the long form.
func (r *reader) compose(n *yaml.Node) (err error) {
	c := &clients.Compose{}
	r.d.compose = c
	if strictyaml.Resolve(n).Kind != yaml.MappingNode {
		c.Files, err = r.oneOrMore(n, "Compose files")
	} else {
		err = r.Fields(n, "Compose settings", []string{"file", "profiles", "jobs", "omit", "data"}, r.composeField)
	}
	if err == nil && len(c.Files) == 0 {
		return r.Errorf(n, "the Compose file is missing; write compose: compose.yaml, or compose: {file: compose.yaml}")
	}
	return err
}

func (r *reader) composeField(key string, v *yaml.Node) (err error) {
	c := r.d.compose
	switch key {
	case "file":
		c.Files, err = r.oneOrMore(v, "Compose files")
	case "profiles":
		c.Profiles, err = r.oneOrMore(v, "profiles")
	case "jobs":
		c.Jobs, err = r.oneOrMore(v, "names of services")
	case "omit":
		c.Omit, err = r.oneOrMore(v, "names of services")
	case "data":
		c.Data = map[string][]string{}
		err = r.pairs(v, "data folders by service, like main: /data", r.dataFolders)
	}
	return err
}

func (r *reader) dataFolders(service string, n *yaml.Node) error {
	folders, err := r.oneOrMore(n, "data folders")
	if err != nil {
		return err
	}
	clean := []string{} // an empty list says that the service has no data
	for _, folder := range folders {
		if !path.IsAbs(folder) || strings.Contains(folder, "\n") {
			return r.Errorf(n, "expected the absolute path of a data folder in the container, found %.80q", folder)
		}
		clean = append(clean, path.Clean(folder))
	}
	r.d.compose.Data[service] = clean
	return nil
}

// oneOrMore reads a text, or a list of texts.
func (r *reader) oneOrMore(n *yaml.Node, expected string) (texts []string, err error) {
	items := []*yaml.Node{n}
	if strictyaml.Resolve(n).Kind == yaml.SequenceNode {
		if items, err = r.List(n, expected, maxItems); err != nil {
			return nil, err
		}
	}
	for _, item := range items {
		text, err := r.literal(item)
		if err != nil {
			return nil, err
		}
		if text != "" {
			texts = append(texts, text)
		}
	}
	return texts, nil
}

// checkCompose checks that the other fields fit a Compose file, or its absence. n is the whole file.
func (r *reader) checkCompose(n *yaml.Node, given map[string]bool) error {
	d := &r.d
	switch {
	case d.compose == nil && d.client.services != nil:
		return r.Errorf(n, "client.services needs the field \"compose\"; without it, clients connect to all nodes")
	case d.compose == nil:
		return nil
	case given["nodes"]:
		return r.Errorf(n, "set either compose or nodes, not both")
	case given["versions"]:
		return r.Errorf(n, "set either compose or versions, not both; an option can choose the tag of an image")
	case d.ports[0].Number == 0:
		return r.Errorf(n, "client.port is missing; give the port inside the containers to which clients connect")
	}
	return nil
}

// composed returns the Compose settings with absolute paths, or nil if the file has none.
func (d *declaration) composed() *clients.Compose {
	if d.compose == nil {
		return nil
	}
	c := *d.compose
	c.Files, c.Clients = nil, d.client.services
	for _, file := range d.compose.Files {
		if !filepath.IsAbs(file) {
			file = filepath.Join(d.folder, file)
		}
		c.Files = append(c.Files, file)
	}
	return &c
}
