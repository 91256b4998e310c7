package images

import (
	"io"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"github.com/moby/moby/client"

	"github.com/faultline-dev/faultline/clients"
)

func TestAFailedBuildPrintsPlainText(t *testing.T) {
	t.Parallel()
	stream := `{"stream": "` + strings.Repeat("━", 1000) + `"} {"stream": "\u001b[91mno such file\ufffd\u001b[0m\n"} {"error": "code 1"}`
	err := Builder{}.follow(io.NopCloser(strings.NewReader(stream)), &buildOutput{})
	if err == nil || !strings.HasSuffix(err.Error(), "━no such file") || !strings.HasPrefix(err.Error(), "code 1\n…━") {
		t.Errorf("the error is %q", err)
	}
}

func TestASlowBuildNamesItsStep(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r, w := io.Pipe()
		go func() {
			_, _ = io.WriteString(w, `{"stream": "Step 2/3 : RUN mvn package"}`)
			time.Sleep(buildProgressEvery + time.Second)
			_ = w.Close()
		}()
		var said []string
		err := Builder{Progress: func(text string) { said = append(said, text) }}.follow(r, &buildOutput{})
		if err != nil || len(said) != 1 || !strings.HasSuffix(said[0], "RUN mvn package") {
			t.Errorf("it said %q: %v", said, err)
		}
	})
}

// TestIntegrationEngineBuildsStages needs no network, so `make engines` tries the legacy builder of a new engine with it.
func TestIntegrationEngineBuildsStages(t *testing.T) {
	engine, err := client.New(client.FromEnv)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = engine.Close() }()
	if _, err := engine.Ping(t.Context(), client.PingOptions{}); err != nil || testing.Short() {
		t.Skipf("needs Docker, and is not short: %v", err)
	}
	const dockerfile = "FROM scratch AS first\nLABEL faultline-test.stage=first\nCOPY a /a\nCOPY b /b\nFROM scratch\nCOPY --from=first /b /b\n"
	files := fstest.MapFS{"a": {Data: []byte("a")}, "b": {Data: []byte(time.Now().String())}}
	j := &job{
		Builder: Builder{Engine: engine}, tag: "faultline-test/stages",
		recipe: recipe{Image: clients.Image{Name: "stages"}, files: files},
	}
	unnamed := func() (count int) {
		all, err := engine.ImageList(t.Context(), client.ImageListOptions{Filters: make(client.Filters).Add("label", "faultline-test.stage")})
		if err != nil {
			t.Fatal(err)
		}
		return len(all.Items)
	}
	before := unnamed()
	if err := j.engineBuild(t.Context(), client.ImageBuildOptions{Dockerfile: "test.Dockerfile"}, dockerfile); err != nil {
		t.Fatal(err)
	}
	if after := unnamed(); after > before {
		t.Errorf("the build has left %d images of its first stage", after-before)
	}
	if _, err := engine.ImageRemove(t.Context(), j.tag, client.ImageRemoveOptions{PruneChildren: true}); err != nil {
		t.Errorf("the build has left no image with its name: %v", err)
	}
}
