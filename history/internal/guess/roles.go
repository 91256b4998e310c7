package guess

import (
	"strings"
	"sync"
	"time"
)

// Role is what a field of a record means.
type Role uint8

// The roles. Those up to RoleError are the fields of an event.
const (
	RoleNone Role = iota
	RoleIndex
	RoleTime
	RoleProcess
	RoleType
	RoleF
	RoleKey
	RoleValue
	RoleObserved
	RoleNode
	RoleServer
	RoleVersion
	RoleForm
	RoleError
	RoleCall
	RoleReturn
	RoleInput
	RoleOutput
	RoleStatus
	RoleOK
	RoleExpected
	RoleNew
	RoleID
	RoleFound
	roles
)

// roleNames has the names of each role, folded, from the best to the worst.
var roleNames = [roles]string{ //nolint:gochecknoglobals // constant
	RoleIndex:    "index",
	RoleTime:     "time timestamp ts t at datetime",
	RoleProcess:  "process processid proc client clientid thread threadid worker workerid session sessionid pid tid",
	RoleType:     "type eventtype event kind phase",
	RoleF:        "f op operation optype opname fn func function action method command cmd",
	RoleKey:      "key k keyname register reg variable",
	RoleValue:    "value val v values txn mops",
	RoleObserved: "observed",
	RoleNode:     "node",
	RoleServer:   "server",
	RoleVersion:  "version revision",
	RoleForm:     "form",
	RoleError:    "error err",
	RoleCall:     "call calltime start starttime startedat started invoke invoketime invokedat invoked begin begintime",
	RoleReturn:   "end endtime endedat returntime returnedat finish finishtime finishedat finished complete completetime completedat completed stop return ret",
	RoleInput:    "input in arg args argument",
	RoleOutput:   "output out result res response returnvalue retval",
	RoleStatus:   "status outcome",
	RoleOK:       "ok success succeeded",
	RoleExpected: "expected expect old oldvalue from",
	RoleNew:      "new newvalue to",
	RoleID:       "id opid operationid requestid",
	RoleFound:    "found exists",
}

// meaning is a role, and how well a name fits it. Of two fields with one role, the lower rank wins.
type meaning struct {
	role Role
	rank int
	Unit time.Duration // of a time whose name says it, as in start_ms
}

var meanings = sync.OnceValue(func() map[string]meaning { //nolint:gochecknoglobals // constant
	all := map[string]meaning{}
	for r := range roles {
		for i, name := range strings.Fields(roleNames[r]) {
			all[name] = meaning{r, i + 1, 0}
			if r != RoleTime && r != RoleCall && r != RoleReturn {
				continue
			}
			for unit, suffixes := range map[time.Duration]string{
				time.Nanosecond: "ns nano nanos", time.Microsecond: "us µs micro micros", time.Millisecond: "ms milli millis", time.Second: "s sec secs seconds",
			} {
				for suffix := range strings.FieldsSeq(suffixes) {
					if len(name) > 1 || len(suffix) > 1 {
						all[name+suffix] = meaning{r, i + 1, unit}
					}
				}
			}
		}
	}
	return all
})

// fold returns a name in lower case and without punctuation: ClientId and client_id become clientid.
func fold(name string) string {
	return strings.Map(func(r rune) rune {
		if strings.ContainsRune(" _-?@:()[]", r) {
			return -1
		}
		return r
	}, strings.ToLower(name))
}

// MaxName is the length up to which the name of a field can have a meaning.
const MaxName = 64

func isField(name []byte) bool {
	return len(name) <= MaxName && meanings()[fold(string(name))].role != RoleNone
}

// String returns the best name for a field with this role.
func (r Role) String() string {
	first, _, _ := strings.Cut(roleNames[r], " ")
	return first
}
