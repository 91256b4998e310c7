// Package machineload measures how long tasks on this machine have to wait for a processor.
package machineload

import (
	"os"
	"strconv"
	"strings"
	"time"
)

const (
	// probeEvery is the interval of the timer whose delays are measured.
	probeEvery = 20 * time.Millisecond
	// stall is the delay from which a timer counts as stalled. A scheduler favours tasks that have slept, so a
	// timer is only a few milliseconds late even if the test itself keeps all processors busy.
	stall = 25 * time.Millisecond
	// maxStalled is the share of the time that stalls may take. One pause of a second in a run of 20 s is below it.
	maxStalled = 0.1
	// maxWaiting is the share of the time in which tasks may wait for a processor. The nodes of a test wake each
	// other up, so some wait even on an idle machine. If all processors are always busy, the share is almost 1.
	maxWaiting = 0.8
	// After a test that has kept all processors busy, a sample of restLength shows whether other programs do too.
	restLength = 250 * time.Millisecond
	// In a test under shortestJudged, waiting tasks prove nothing: servers that have just started keep the
	// processors busy by themselves, for example while a JVM compiles.
	shortestJudged = 5 * time.Second
)

// pressureFile is where Linux reports for how long tasks have waited for a processor.
const pressureFile = "/proc/pressure/cpu"

// Delays are the scheduling delays in some period, as shares of its length.
type Delays struct {
	// Waiting is the share in which some task was ready, but had no processor. It is 0 if the system does not tell.
	Waiting float64
	// Stalled is the share in which a timer of this process was long overdue.
	Stalled float64
	// Overloaded is set if the delays distort a test's latencies and timeouts.
	Overloaded bool
}

// Measure begins to measure a test. The returned function ends that, and must be called once, when the test's
// clients have stopped. A test without a limit on its rate is meant to keep all processors busy. For such a test,
// tasks that wait mean an overload only if they still wait afterwards.
func Measure(rateLimited bool) (end func() Delays) {
	return machine{waited: func() time.Duration { return waited(pressureFile) }, after: time.After}.measure(rateLimited)
}

// Waiting returns a function that returns the share of the time since this call in which tasks have waited for a processor.
func Waiting() func() float64 {
	return machine{waited: func() time.Duration { return waited(pressureFile) }}.waitingShare()
}

// Busy returns a function that reports whether tasks have nearly always waited for a processor since this call.
func Busy() func() bool {
	waiting := Waiting()
	return func() bool { return waiting() >= maxWaiting }
}

// machine is the source of the measurements.
type machine struct {
	waited func() time.Duration
	after  func(time.Duration) <-chan time.Time
}

func (m machine) measure(rateLimited bool) (end func() Delays) {
	begun, waiting := time.Now(), m.waitingShare()
	stop, stalled := make(chan struct{}), make(chan time.Duration)
	go func() { stalled <- sumStalls(stop, m.after) }()
	return func() Delays {
		close(stop)
		stalls, length := <-stalled, time.Since(begun)
		d := Delays{Waiting: waiting(), Stalled: share(stalls, length)}
		switch {
		case d.Stalled >= maxStalled:
			d.Overloaded = true
		case d.Waiting < maxWaiting || length < shortestJudged:
		case rateLimited:
			d.Overloaded = true
		default:
			atRest := m.waitingShare()
			time.Sleep(restLength)
			d.Overloaded = atRest() >= maxWaiting
		}
		return d
	}
}

// waitingShare returns a function that returns the share of the time from now on in which tasks have waited.
func (m machine) waitingShare() func() float64 {
	begun, before := time.Now(), m.waited()
	return func() float64 { return share(m.waited()-before, time.Since(begun)) }
}

func share(part, whole time.Duration) float64 {
	return min(1, max(0, float64(part)/float64(max(whole, time.Nanosecond))))
}

// sumStalls waits for one timer after the other until stop is closed, and adds up the long delays.
func sumStalls(stop <-chan struct{}, after func(time.Duration) <-chan time.Time) (sum time.Duration) {
	for {
		due := time.Now().Add(probeEvery)
		select {
		case <-stop:
			return sum
		case <-after(probeEvery):
		}
		late := time.Since(due)
		if late >= stall {
			sum += late
		}
	}
}

// waited returns for how long some task has waited since the machine started, or 0 if the file does not say.
// Its first line looks like "some avg10=0.00 avg60=0.00 avg300=0.00 total=1234", with the total in microseconds.
func waited(file string) time.Duration {
	content, err := os.ReadFile(file)
	if err != nil {
		return 0
	}
	line, _, _ := strings.Cut(string(content), "\n")
	_, total, _ := strings.Cut(line, "total=")
	microseconds, err := strconv.ParseInt(total, 10, 64)
	if err != nil {
		return 0
	}
	return time.Duration(microseconds) * time.Microsecond
}
