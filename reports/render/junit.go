package render

import (
	"encoding/xml"
	"fmt"
	"io"
	"time"

	"github.com/faultline-dev/faultline/reports/plain"
)

// A TestSuite is a group of test cases in JUnit XML.
type TestSuite struct {
	Name    string
	Started time.Time
	Took    time.Duration
	// Properties has pairs of a name and its value.
	Properties [][2]string
	Cases      []TestCase
	// Out has what concerns all cases.
	Out Document
}

// A TestCase has passed if it has no Problem.
type TestCase struct {
	Name, Class string
	Took        time.Duration
	Problem     Problem
	// Message, Type and Body describe the Problem.
	Message, Type string
	Body          Document
	// Out has what the case has shown besides.
	Out Document
}

// A Problem says how a test case has not passed. Its value is the name of the XML element.
type Problem string

// The problems of JUnit XML.
const (
	Failure Problem = "failure"
	Error   Problem = "error"
	Skipped Problem = "skipped"
)

type xmlSuite struct {
	Name       string         `xml:"name,attr"`
	Tests      int            `xml:"tests,attr"`
	Failures   int            `xml:"failures,attr"`
	Errors     int            `xml:"errors,attr"`
	Skipped    int            `xml:"skipped,attr"`
	Time       string         `xml:"time,attr"`
	Timestamp  string         `xml:"timestamp,attr,omitempty"`
	Properties *[]xmlProperty `xml:"properties>property"`
	Cases      []xmlCase      `xml:"testcase"`
	Out        string         `xml:"system-out,omitempty"`
}

type xmlProperty struct {
	Name  string `xml:"name,attr"`
	Value string `xml:"value,attr"`
}

type xmlCase struct {
	Name    string `xml:"name,attr"`
	Class   string `xml:"classname,attr"`
	Time    string `xml:"time,attr"`
	Problem *xmlProblem
	Out     string `xml:"system-out,omitempty"`
}

type xmlProblem struct {
	XMLName xml.Name
	Message string `xml:"message,attr"`
	Type    string `xml:"type,attr"`
	Text    string `xml:",chardata"`
}

// WriteJUnit writes suites as one XML document. Its name may be "".
func WriteJUnit(w io.Writer, name string, suites ...TestSuite) error {
	root := struct {
		XMLName xml.Name   `xml:"testsuites"`
		Name    string     `xml:"name,attr,omitempty"`
		Suites  []xmlSuite `xml:"testsuite"`
	}{Name: name}
	for _, s := range suites {
		root.Suites = append(root.Suites, s.xml())
	}
	text, err := xml.MarshalIndent(root, "", "  ")
	if err != nil {
		return fmt.Errorf("junit: %w", err)
	}
	_, err = fmt.Fprintf(w, "%s%s\n", xml.Header, text)
	return err
}

func (s TestSuite) xml() xmlSuite {
	x := xmlSuite{Name: clean(s.Name), Tests: len(s.Cases), Time: seconds(s.Took), Out: s.Out.Text(Screen{})}
	if !s.Started.IsZero() {
		x.Timestamp = s.Started.UTC().Format("2006-01-02T15:04:05")
	}
	var properties []xmlProperty
	for _, p := range s.Properties {
		properties = append(properties, xmlProperty{p[0], plain.Clean(p[1])})
		x.Properties = &properties
	}
	counts := map[Problem]int{}
	for _, c := range s.Cases {
		counts[c.Problem]++
		own := xmlCase{Name: clean(c.Name), Class: clean(c.Class), Time: seconds(c.Took), Out: c.Out.Text(Screen{})}
		if c.Problem != "" {
			own.Problem = &xmlProblem{xml.Name{Local: string(c.Problem)}, clean(c.Message), c.Type, c.Body.Text(Screen{})}
		}
		x.Cases = append(x.Cases, own)
	}
	x.Failures, x.Errors, x.Skipped = counts[Failure], counts[Error], counts[Skipped]
	return x
}

func seconds(d time.Duration) string { return fmt.Sprintf("%.3f", d.Seconds()) }
