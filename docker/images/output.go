package images

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/moby/moby/client"
)

const (
	// buildProgressEvery is the time between two messages about a build. Most builds end before the first one.
	buildProgressEvery = 10 * time.Second
	// removeTimeout is the time limit for removing the stages of a build, which can have a gigabyte.
	removeTimeout = time.Minute
)

var (
	colourCode = regexp.MustCompile(`\x1b\[[0-9;?]*[A-Za-z]`)
	// The legacy builder prints "Step 2/9 : RUN make" before a step, and " ---> 0123456789ab" after it.
	stepLine  = regexp.MustCompile(`^Step \d+/\d+ : (\S+)`)
	layerLine = regexp.MustCompile(`^ ---> ([0-9a-f]{12})$`)
)

// buildOutput is what the engine has printed during a build.
type buildOutput struct {
	mu   sync.Mutex // the progress messages read step while the build goes on
	tail string
	step string // the line of the current step

	beginsStage bool // the current step is a FROM, whose image belongs to the user
	// stages has the last image that each stage has created. It is "" for a stage that has created none.
	stages []string
}

func (o *buildOutput) add(text string) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.tail = ending(o.tail + text)
	for line := range strings.Lines(text) {
		line = strings.TrimRight(line, "\n")
		if step := stepLine.FindStringSubmatch(line); step != nil {
			o.step, o.beginsStage = line, strings.EqualFold(step[1], "FROM")
			if o.beginsStage {
				o.stages = append(o.stages, "")
			}
		}
		inStage := len(o.stages) > 0 && !o.beginsStage
		if layer := layerLine.FindStringSubmatch(line); layer != nil && inStage {
			o.stages[len(o.stages)-1] = layer[1]
		}
	}
}

func (o *buildOutput) currentStep() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.step
}

// read reads the engine's JSON progress stream. It returns the first error, together with the output that led up to it.
func (o *buildOutput) read(r io.Reader) error {
	for d := json.NewDecoder(r); ; {
		var m struct {
			Stream, Error string // Error is deprecated
			ErrorDetail   struct{ Message string }
		}
		switch err := d.Decode(&m); {
		case errors.Is(err, io.EOF):
			return nil
		case err != nil:
			return err
		case m.ErrorDetail.Message != "" || m.Error != "":
			return errors.New(strings.TrimSpace(cmp.Or(m.ErrorDetail.Message, m.Error) + "\n" + o.tail))
		}
		o.add(m.Stream)
	}
}

// follow reads the output of a build until it ends, and closes r. It says now and then at which step the build is.
func (b Builder) follow(r io.ReadCloser, output *buildOutput) error {
	defer func() { _ = r.Close() }()
	begun, ended := time.Now(), make(chan error, 1)
	go func() { ended <- output.read(r) }()
	every := time.NewTicker(buildProgressEvery)
	defer every.Stop()
	for {
		select {
		case err := <-ended:
			return err
		case <-every.C:
			b.say("still building after %v: %.70s", time.Since(begun).Round(time.Second), cmp.Or(output.currentStep(), "copying files"))
		}
	}
}

// removeStages removes the images that a build has left without a name. They have no label either, so nothing else
// would ever remove them. The engine refuses to remove an image on which a container or another image depends.
func (b Builder) removeStages(ctx context.Context, output *buildOutput) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), removeTimeout)
	defer cancel()
	for _, id := range slices.Backward(output.stages) {
		if id == "" {
			continue
		}
		if image, err := b.Engine.ImageInspect(ctx, id); err == nil && len(image.RepoTags) == 0 {
			_, _ = b.Engine.ImageRemove(ctx, id, client.ImageRemoveOptions{PruneChildren: true})
		}
	}
}

// ending returns the tail of a tool's output as plain text, for use in an error message.
func ending(text string) string {
	const most = 2000
	text = colourCode.ReplaceAllString(text, "")
	if len(text) > most {
		text = "…" + text[len(text)-most:]
	}
	// The engine has already replaced the halves of a character that it had split between two messages.
	return strings.ReplaceAll(strings.ToValidUTF8(text, ""), "\uFFFD", "")
}
