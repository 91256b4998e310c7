package images

import (
	"encoding/xml"
	"errors"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/faultline-dev/faultline/clients"
)

func TestVersionSelectsArtifacts(t *testing.T) {
	logger := "org.example:log:7"
	b := Builder{Images: []clients.Image{{
		Name: "db", Versions: []string{"1"}, Files: fstest.MapFS{"image/maven.Dockerfile": {}},
		Maven: func(version string) ([]string, error) {
			switch version {
			case "0":
				return nil, errors.New("too old")
			case "1":
				return nil, nil
			}
			return []string{"org.example:db_2.13:" + version, logger}, nil
		},
	}}}
	if _, _, err := b.find("faultline/db:0"); !errors.Is(err, ErrVersion) {
		t.Errorf("a refused version: %v", err)
	}
	if r, _, err := b.find("faultline/db"); err != nil || r.java != nil {
		t.Errorf("Debian's version: %v, %v", r.java, err)
	}
	r, version, err := b.find("faultline/db:2.5")
	if err != nil {
		t.Fatal(err)
	}
	var project struct {
		Versions []string `xml:"dependencies>dependency>version"`
	}
	if err := xml.Unmarshal([]byte(r.java.pom), &project); err != nil || !slices.Equal(project.Versions, []string{"2.5", "7"}) {
		t.Errorf("%s: %v", r.java.pom, err)
	}
	logger = "org.example:log:8"
	if other, _, _ := b.find("faultline/db:2.5"); recipeKey(other, version) == recipeKey(r, version) {
		t.Error("images with different artifacts have the same tag")
	}
	logger = "org.example:log:8</version>"
	if _, _, err := b.find("faultline/db:2.5"); err == nil {
		t.Error("markup was accepted as an artifact")
	}
}
