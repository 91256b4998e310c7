package strictyaml

import (
	"strconv"

	"go.yaml.in/yaml/v3"

	"github.com/faultline-dev/faultline/internal/base/fileformat"
)

// Format returns the field "format" of a mapping, or 1 if there is none. A format above `newest` is an error.
// Call it before Fields, since a newer format explains unknown fields.
func (f File) Format(n *yaml.Node, newest int) (int, error) {
	n = Resolve(n)
	for i := 0; n.Kind == yaml.MappingNode && i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == "format" {
			return f.formatNumber(Resolve(n.Content[i+1]), newest)
		}
	}
	return 1, nil
}

func (f File) formatNumber(value *yaml.Node, newest int) (int, error) {
	format, err := strconv.Atoi(value.Value)
	if err != nil || format < 1 {
		return 0, f.Errorf(value, "expected the number of the file's format, such as %d, found %s", newest, Kind(value))
	}
	err = fileformat.Check(format, newest)
	if err != nil {
		return 0, f.Errorf(value, "%w", err)
	}
	return format, nil
}
