package images

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline/clients"
)

// copyJars holds the mvn arguments that download a project's dependencies without running any of
// their code.
const copyJars = "--batch-mode --quiet --strict-checksums -DincludeScope=runtime " +
	"org.apache.maven.plugins:maven-dependency-plugin:3.8.1:copy-dependencies"

// withMaven returns r with its Java base image if this version is built from Maven artifacts.
func (r recipe) withMaven(version string) (recipe, error) {
	if r.Maven == nil {
		return r, nil
	}
	artifacts, err := r.Maven(version)
	if err != nil || len(artifacts) == 0 {
		return r, unknownVersion(r.Image, err)
	}
	project, err := pom(artifacts)
	r.java = &recipe{
		Image: clients.Image{Name: r.Name, Versions: r.Versions}, files: folder(recipeFiles, "recipes/java"), pom: project, root: javaRoot,
		args: func(string) (map[string]string, error) {
			return map[string]string{"POM": project, "MVN": copyJars}, nil
		},
	}
	return r, err
}

// pom returns a Maven project that depends on the artifacts.
func pom(artifacts []string) (string, error) {
	coordinates := regexp.MustCompile(`^([\w.-]+):([\w.-]+):([\w.-]+)$`)
	var b strings.Builder
	for _, a := range artifacts {
		if !coordinates.MatchString(a) {
			return "", fmt.Errorf("the Maven artifact %q does not have the form GROUP:ARTIFACT:VERSION", a)
		}
		b.WriteString(coordinates.ReplaceAllString(a, "<dependency><groupId>$1</groupId><artifactId>$2</artifactId><version>$3</version></dependency>"))
	}
	return "<project><modelVersion>4.0.0</modelVersion><groupId>faultline</groupId><artifactId>image</artifactId><version>1</version>" +
		"<dependencies>" + b.String() + "</dependencies></project>", nil
}

// javaRoot writes the root file system of a Java base image.
func javaRoot(ctx context.Context, j *job) error {
	if err := canDebian(j.arch); err != nil {
		return err
	}
	if _, err := exec.LookPath("mvn"); err != nil {
		return &lacking{"Maven is missing"}
	}
	// Create an empty .mvn directory. Otherwise mvn would look for options in parent directories
	// such as /tmp.
	err := errors.Join(os.Mkdir(filepath.Join(j.dir, ".mvn"), 0o755), os.WriteFile(filepath.Join(j.dir, "pom.xml"), []byte(j.recipe.pom), 0o644))
	if err != nil {
		return err
	}
	j.say("fetching the Maven artifacts of %s %s", j.recipe.Name, j.version)
	args := append(strings.Fields(copyJars), "-DoutputDirectory="+filepath.Join(j.root, "opt/lib"))
	if err := j.alone(ctx, nil, "mvn", args...); err != nil {
		return j.noVersion(err)
	}
	return j.debian(ctx)
}

// buildOnJava builds the Java base image, and then the system's maven.Dockerfile on top of it.
func (j *job) buildOnJava(ctx context.Context) error {
	base := *j
	base.recipe, base.tag = *j.recipe.java, j.tag+"-base"
	if err := base.build(ctx); err != nil {
		return err
	}
	err := j.engineBuild(ctx, client.ImageBuildOptions{
		Dockerfile: "maven.Dockerfile", BuildArgs: map[string]*string{"BASE": &base.tag}, NetworkMode: "none",
	}, "")
	_, untag := j.Engine.ImageRemove(ctx, base.tag, client.ImageRemoveOptions{})
	return errors.Join(err, untag)
}
