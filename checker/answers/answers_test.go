package answers_test

import (
	"slices"
	"testing"

	"github.com/faultline-dev/faultline/checker"
	"github.com/faultline-dev/faultline/checker/answers"
	"github.com/faultline-dev/faultline/checker/checkertest"
	"github.com/faultline-dev/faultline/history"
)

// anomaly returns a history, and an anomaly whose witness has the operations in some of its lines.
func anomaly(t *testing.T, name, text string, lines ...int) (*history.History, checker.Anomaly) {
	t.Helper()
	h, err := checkertest.Parse(text)
	if err != nil {
		t.Fatal(err)
	}
	a := checker.Anomaly{Name: name}
	for _, i := range lines {
		a.Ops = append(a.Ops, h.Index(i))
	}
	return h, a
}

func TestWrong(t *testing.T) {
	for name, c := range map[string]struct {
		anomaly, history string
		witness          []int
		want             int
	}{
		"a later correct read is not wrong": {"not-bounded-staleness", `
			p1 n1 write 1 |-|
			p1 n1 write 2     |-|
			p2 n2 read 1          |-|
			p2 n2 read 2              |-|`, []int{0, 1, 2, 3}, 2},
		"the client has overwritten the value of its first read": {"not-read-your-writes", `
			p1 n1 write 39 |-|
			p1 n1 write 42     |-|
			p1 n2 read 39          |-|
			p1 n2 read 42              |-|`, []int{0, 1, 2, 3}, 2},
		"a write that ends last is not wrong": {"aborted-read", `
			p1 n1 write 1 |---------!
			p2 n2 read 1    |-|`, []int{0, 1}, 1},
		"none of several answers is wrong by itself": {"nonlinearizable", `
			p1 n1 write 1 |-------|
			p2 n1 write 2 |-------|
			p3 n1 read 1    |-|
			p3 n1 read 2        |-|
			p3 n1 read 1              |-|`, []int{0, 1, 2, 3, 4}, answers.None},
		"the node that differs from most": {"diverged", `
			p1 n1 add 1           |-?
			p2 n1 contains 1 true      |-|
			p3 n2 contains 1 false         |-|
			p4 n3 contains 1 false             |-|`, []int{1, 2}, 1},
		"a majority that lacks an acknowledged write": {"diverged", `
			p1 n1 add 1           |-|
			p2 n1 contains 1 true      |-|
			p3 n2 contains 1 false         |-|
			p4 n3 contains 1 false             |-|`, []int{1, 2}, 2},
		"two nodes, of which either may be right": {"diverged", `
			p1 n1 write 1 |---|
			p2 n2 write 2  |---|
			p1 n1 read 1         |-|
			p2 n2 read 2             |-|`, []int{2, 3}, answers.None},
	} {
		h, a := anomaly(t, c.anomaly, c.history, c.witness...)
		if got := answers.Wrong(h, a); got != c.want {
			t.Errorf("%s: line %d, want %d", name, got, c.want)
		}
	}
}

func TestMissedLeavesOutTheWriteThatWasRead(t *testing.T) {
	h, a := anomaly(t, "lost-write", `
		p1 n1 write 1 |-|
		p1 n2 write 2     |-|
		p2 n3 cas 1 3         |-|`, 0, 1, 2)
	if got := answers.Missed(h, a, answers.Wrong(h, a)); !slices.Equal(got, []int{1}) {
		t.Errorf("lines %v, want only the write of 2", got)
	}
}

func TestCourseOfNodesThatDifferHasTheirWrites(t *testing.T) {
	h, a := anomaly(t, "diverged", `
		p1 n1 write 1 |-|
		p1 n1 write 2     |-|
		p1 n1 write 3         |-|
		p1 n1 read 3              |-|
		p2 n2 read 2                  |-|
		p1 n1 read 3                      |-|
		p2 n2 read 2                          |-|`, 3, 4, 5, 6)
	if got := answers.Course(h, a); !slices.Equal(got, []int{1, 2, 5, 6}) {
		t.Errorf("lines %v, want both writes and the last two reads", got)
	}
}
