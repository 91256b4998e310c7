package images

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"strings"

	"github.com/faultline-dev/faultline/clients"
)

// tag returns the name of the image of a version. The name changes with the recipe.
func (r recipe) tag(version string) string {
	if r.packages != nil {
		return packagesTag(r.packages)
	}
	return Ref(r.Name, version) + "-" + recipeKey(r, version)
}

// Describe returns the name and the entry point that Builder.Ensure gives to the image of a system.
// It needs no engine.
func Describe(known []clients.Image, ref string) (name string, entrypoint []string, err error) {
	r, version, err := Builder{Images: known}.find(ref)
	if err != nil {
		return "", nil, err
	}
	file := "Dockerfile"
	if r.java != nil {
		file = "maven.Dockerfile"
	}
	b, err := fs.ReadFile(r.files, file)
	for line := range strings.Lines(string(b)) {
		if list, ok := strings.CutPrefix(line, "ENTRYPOINT "); ok {
			err = json.Unmarshal([]byte(list), &entrypoint)
		}
	}
	if err != nil {
		return "", nil, fmt.Errorf("images: cannot read the entry point of %s: %w", ref, err)
	}
	return r.tag(version), entrypoint, nil
}
