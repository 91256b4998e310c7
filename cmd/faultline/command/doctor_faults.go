//go:build !faultline_demo

package command

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/faultline-dev/faultline"
	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/cmd/faultline/internal/doctor"
	"github.com/faultline-dev/faultline/docker"
	"github.com/faultline-dev/faultline/docker/pods/agent"
	"github.com/faultline-dev/faultline/reports/rundir"
)

const (
	// trialStore is in faultline's own image, so a trial needs no download.
	trialStore = "raft"
	// trialLength lets the agents count packets, and trialPeriod leaves time to revert a fault before the next one.
	trialLength = 500 * time.Millisecond
	trialPeriod = 800 * time.Millisecond
)

// trialGroups returns the faults that depend on the machine. Each group shares a run. Disk faults have their own, since
// their containers need privileges that some engines refuse.
func trialGroups() [][]string {
	return [][]string{
		{"partition", "delay", "loss", "duplicate", "reorder", "corrupt", "rate", "clock", "pause", "stop", "kill"},
		{"disk"},
	}
}

// triedAs returns the fault whose trial also decides about this one, since both need the same from the machine.
func triedAs(fault string) string {
	switch fault {
	case "restart", "rolling", "erase", "upgrade":
		return "kill"
	case "call":
		return "disk"
	}
	return fault
}

// A trial injects faults in one run. It returns, for each fault that has not worked, the reason.
type trial func(faults []string) map[string]string

// tryFaults injects the faults that seem possible in Docker, and notes in d those that do not work.
func tryFaults(d doctor.Diagnosis, try trial) {
	seemsPossible := map[string]bool{}
	for _, a := range d.Faults {
		seemsPossible[a.Fault] = a.Environments[onDocker] == ""
	}
	reasons := map[string]string{}
	for _, group := range trialGroups() {
		group = slices.DeleteFunc(group, func(fault string) bool { return !seemsPossible[fault] })
		if len(group) == 0 {
			continue
		}
		for fault, why := range try(group) {
			if len(group) > 1 { // another fault of the group may have spoiled the run
				why = try([]string{fault})[fault]
			}
			reasons[fault] = why
		}
	}
	for _, a := range d.Faults {
		if why := reasons[triedAs(a.Fault)]; why != "" && seemsPossible[a.Fault] {
			a.Environments[onDocker] = "a trial has failed: " + why
		}
	}
	// A kernel can have a feature that the host's security rules forbid to use. The trial decides.
	features := map[string]string{
		"partition": agent.FeatureCut, "loss": agent.FeatureLoss, "delay": agent.FeatureQueue,
		"duplicate": agent.FeatureCopy, "corrupt": agent.FeatureCopy, "clock": "clock", "disk": "fuse",
	}
	for fault, feature := range features {
		if _, isListed := d.Kernel[feature]; isListed && reasons[fault] != "" {
			d.Kernel[feature] = "a trial has failed"
		}
	}
}

// tryInDocker is the trial with the bundled Raft store in containers.
func (env *Env) tryInDocker(ctx context.Context, faults []string) map[string]string {
	folder, err := os.MkdirTemp("", "faultline-doctor-*")
	if err != nil {
		return trialFailures(faults, nil, err)
	}
	defer func() { _ = os.RemoveAll(folder) }()
	lab := env.Lab
	lab.Folder, lab.Environments = folder, []clients.Environment{docker.TrialEnvironment()}
	var steps []string
	for i, fault := range faults {
		steps = append(steps, fmt.Sprintf("{fault: %s, at: %v, for: %v}", fault, time.Duration(i)*trialPeriod, trialLength))
	}
	run, err := lab.Run(ctx, faultline.Test{
		System: trialStore, On: onDocker, Workload: "register", Nodes: 3,
		Time: time.Duration(len(faults)+1) * trialPeriod, Plan: "{steps: [" + strings.Join(steps, ", ") + "]}",
	}.WithSeed(0)) // each check of an engine is the same
	return trialFailures(faults, run.Faults, err)
}

// trialFailures returns why each of the wanted faults has not worked in a run, which may have ended with an error.
func trialFailures(wanted []string, injected []rundir.Fault, runErr error) map[string]string {
	reasons := map[string]string{}
	for _, fault := range wanted {
		i := slices.IndexFunc(injected, func(f rundir.Fault) bool { return strings.HasPrefix(f.Fault+":", fault+":") })
		switch {
		case i >= 0 && injected[i].Bit && injected[i].Healed:
		case runErr != nil:
			reasons[fault], _, _ = strings.Cut(runErr.Error(), "\n")
		case i >= 0 && injected[i].Bit:
			reasons[fault] = "the fault could not be reverted"
		default:
			reasons[fault] = "the fault did not take effect"
		}
	}
	return reasons
}
