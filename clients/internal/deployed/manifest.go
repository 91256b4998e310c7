package deployed

import (
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/clients/conffile"
)

// This file has those fields of Kubernetes' objects that decide how a server starts.

var (
	kindField    = regexp.MustCompile(`(?m)^(kind:\s|\s*"kind":)`)
	composeField = regexp.MustCompile(`(?m)^services:\s*$`)
)

type object struct {
	Kind     string
	Metadata metadata
	Data     yaml.Node
	// StringData is that of a Secret, and Items are those of a List.
	StringData yaml.Node `yaml:"stringData"`
	Items      []object
	Spec       struct {
		podSpec `yaml:",inline"`

		Replicas    *int
		Policy      string `yaml:"podManagementPolicy"`
		NotReady    bool   `yaml:"publishNotReadyAddresses"`
		ServiceName string `yaml:"serviceName"`
		Selector    map[string]any
		Template    struct {
			Metadata metadata
			Spec     located[podSpec]
		}
	}

	file conffile.File
}

type metadata struct {
	Name, Namespace string
	Labels          map[string]string
}

type podSpec struct {
	Containers     []container
	InitContainers []container `yaml:"initContainers"`
	Volumes        []located[volume]
	HostNetwork    bool     `yaml:"hostNetwork"`
	Security       security `yaml:"securityContext"`
}

// security has the fields that decide whether a server may write to its volume.
type security struct {
	User  int `yaml:"runAsUser"`
	Group int `yaml:"fsGroup"`
}

type container = located[struct {
	Name, Image   string
	Command, Args []string
	WorkingDir    string `yaml:"workingDir"`
	Env           []located[variable]
	EnvFrom       []struct {
		ConfigMapRef *reference `yaml:"configMapRef"`
		SecretRef    *reference `yaml:"secretRef"`
	} `yaml:"envFrom"`
	VolumeMounts []located[volumeMount] `yaml:"volumeMounts"`
	Resources    struct{ Limits struct{ Memory string } }
	Security     security `yaml:"securityContext"`
}]

type variable struct {
	Name, Value string
	ValueFrom   struct {
		FieldRef struct {
			FieldPath string `yaml:"fieldPath"`
		} `yaml:"fieldRef"`
		ConfigMapKeyRef  *reference `yaml:"configMapKeyRef"`
		SecretKeyRef     *reference `yaml:"secretKeyRef"`
		ResourceFieldRef yaml.Node  `yaml:"resourceFieldRef"`
	} `yaml:"valueFrom"`
}

type volumeMount struct {
	Name      string
	MountPath string `yaml:"mountPath"`
	SubPath   string `yaml:"subPath"`
}

type volume struct {
	Name      string
	ConfigMap *reference `yaml:"configMap"`
	Secret    *reference
	EmptyDir  yaml.Node             `yaml:"emptyDir"`
	HostPath  struct{ Path string } `yaml:"hostPath"`
}

// A reference names a ConfigMap or a Secret, or some of its keys.
type reference struct {
	Name, Key  string
	SecretName string `yaml:"secretName"`
	Optional   bool
	Items      []struct{ Key, Path string }
}

// located is a value with its line.
type located[T any] struct {
	value T
	line  int
	// fields has each key and then its value, also those that T lacks.
	fields []*yaml.Node
}

// UnmarshalYAML implements yaml.Unmarshaler.
func (l *located[T]) UnmarshalYAML(n *yaml.Node) error {
	l.line, l.fields = n.Line, n.Content
	return n.Decode(&l.value)
}

func (o object) at(line int) conffile.Line {
	return conffile.Line{Path: o.file.Path, Node: o.file.Node, Number: line}
}

var (
	lineInError = regexp.MustCompile(`line (\d+)`)
	knownKinds  = regexp.MustCompile(`^(List|ConfigMap|Secret|Service|Pod|StatefulSet|Deployment|DaemonSet)$`)
)

// readObjects returns the objects in a file, such as the output of `helm template`.
func readObjects(f conffile.File) (all []object, _ error) {
	for documents := yaml.NewDecoder(strings.NewReader(f.Text)); ; {
		var o object
		err := documents.Decode(&o)
		_, hasOtherFields := errors.AsType[*yaml.TypeError](err)
		switch {
		case errors.Is(err, io.EOF):
			return all, nil
		case hasOtherFields && !knownKinds.MatchString(o.Kind):
		case err != nil: // its text could quote a secret
			line := append(lineInError.FindStringSubmatch(err.Error()), "1", "1")[1]
			return nil, fmt.Errorf("%s:%s: expected a manifest of Kubernetes; for a chart, pass the output of `helm template`", f.Path, line)
		}
		for _, own := range append(o.Items, o) {
			own.file = f
			all = append(all, own)
		}
	}
}

// entries returns the keys of a ConfigMap or a Secret as files.
func (o object) entries() (all []conffile.File) {
	for _, data := range []*yaml.Node{&o.Data, &o.StringData} {
		for i := 0; data.Kind == yaml.MappingNode && i+1 < len(data.Content); i += 2 {
			key, value := data.Content[i], data.Content[i+1]
			text := value.Value
			if o.Kind == "Secret" && data == &o.Data {
				decoded, _ := base64.StdEncoding.DecodeString(text) // Kubernetes would refuse a wrong one
				text = string(decoded)
			}
			f := conffile.File{Path: o.file.Path, Node: o.file.Node, Name: key.Value, Text: text}
			for row := range strings.Count(text, "\n") + 1 {
				number := key.Line
				if value.Style == yaml.LiteralStyle && o.Kind == "ConfigMap" {
					number += 1 + row
				}
				f.Origins = append(f.Origins, o.at(number))
			}
			all = append(all, f)
		}
	}
	return all
}
