package redis

import (
	"fmt"
	"math"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/faultline-dev/faultline/history/replies"
	"github.com/faultline-dev/faultline/options"
)

// This file checks the counts and lengths in replies. A transaction or a script is atomic, and no key expires while
// it runs. So reads of the same key beside a command show what the command must answer. That holds at any node, however
// stale its data are.

func crossCheckOption() options.Option {
	return options.Option{
		Name: "check-replies", Kind: options.Bool, Advanced: true, Default: "false",
		Doc: "whether transactions and scripts also read their key in other ways, so that counts, lengths, " +
			"remaining times to live and WATCH are checked too (see form)",
		Fixed: "the workload api compares the replies of many more commands",
	}
}

// The replies to PTTL and TTL that are no times.
const (
	noExpiry = -1
	noKey    = -2
)

// An exchange has the commands of one transaction or script, and their results.
type exchange struct {
	commands [][]any
	results  []any
}

// of returns the results of the commands with a name, in their order.
func (x exchange) of(name string) (results []any) {
	for i, command := range x.commands {
		if command[0] == name {
			results = append(results, x.results[i])
		}
	}
	return results
}

// first returns the result of the first command with a name. The exchange must have such a command.
func (x exchange) first(name string) any { return x.of(name)[0] }

// growth returns by how much the result of a command has grown from its first use to its second.
func (x exchange) growth(name string) int64 { return integer(x.of(name)[1]) - integer(x.first(name)) }

// String lists the commands with their results. It shortens long values.
func (x exchange) String() string {
	steps := make([]string, len(x.commands))
	for i, command := range x.commands {
		var words []string
		for _, word := range command {
			words = append(words, brief(word))
		}
		steps[i] = strings.Join(words, " ") + " → " + brief(x.results[i])
	}
	return strings.Join(steps, ", ")
}

// contradiction returns the error for an exchange whose results cannot all be right.
func (x exchange) contradiction() error {
	return replies.Impossible("the results of one transaction or script contradict each other: " + x.String())
}

func brief(value any) string {
	switch value {
	case nil:
		return "nil"
	case "":
		return `""`
	}
	return fmt.Sprintf("%.24s", fmt.Sprint(value))
}

// notANumber is so far from all counts that no comparison with it succeeds.
const notANumber = math.MinInt64 / 4

// integer returns the number in a result. A missing value counts as 0, as it does for INCRBY.
func integer(result any) int64 {
	switch value := result.(type) {
	case nil:
		return 0
	case int64:
		return value
	case string:
		if n, err := strconv.ParseInt(value, 10, 64); err == nil {
			return n
		}
	}
	return notANumber
}

// A crossCheck is a command among the reads that show what it must answer.
type crossCheck struct {
	commands [][]any
	// agree reports whether the results can all be right.
	agree func(exchange) bool
}

// unchecked returns a command without further reads.
func unchecked(command []any) crossCheck {
	return crossCheck{[][]any{command}, func(exchange) bool { return true }}
}

// crossCheckOf adds reads to a command whose first argument is its only key. pick returns a number below its argument.
func crossCheckOf(command []any, pick func(int) int) crossCheck {
	name, _ := command[0].(string)
	read := func(name string, args ...any) []any { return append([]any{name, command[1]}, args...) }
	switch name {
	case "GET":
		reads := [][]any{command, read("MGET"), read("EXISTS"), read("TYPE"), read("STRLEN"), read("PTTL"), read("TTL")}
		// A primary removes an expired key at its first use, so each command must sometimes come first.
		first := pick(len(reads))
		return crossCheck{slices.Concat(reads[first:], reads[:first]), describeOneString}
	case "SET":
		return crossCheck{[][]any{command, read("GET")}, func(x exchange) bool {
			if x.first(name) == nil { // NX has found the key
				return x.first("GET") != nil
			}
			return x.first("GET") == command[2]
		}}
	case "DEL":
		return crossCheck{[][]any{read("EXISTS"), command}, func(x exchange) bool {
			return integer(x.first(name)) == integer(x.first("EXISTS"))
		}}
	case "INCRBY":
		return crossCheck{[][]any{read("GET"), command, read("GET")}, func(x exchange) bool {
			return x.growth("GET") == integer(command[2]) && integer(x.first(name)) == integer(x.of("GET")[1])
		}}
	case "SADD", "SREM":
		size, member := read("SCARD"), read("SISMEMBER", command[2])
		return crossCheck{[][]any{size, member, command, size, member}, func(x exchange) bool {
			change, isMember := integer(x.first(name)), int64(1)
			if name == "SREM" {
				change, isMember = -change, 0
			}
			return x.growth("SCARD") == change && x.growth("SISMEMBER") == change && x.of("SISMEMBER")[1] == isMember
		}}
	case "RPUSH":
		return crossCheck{[][]any{read("LLEN"), command, read("LLEN")}, func(x exchange) bool {
			return x.growth("LLEN") == 1 && integer(x.first(name)) == integer(x.of("LLEN")[1])
		}}
	case "SMEMBERS":
		return withLength(command, "SCARD")
	case "LRANGE": // clients read only whole lists
		return withLength(command, "LLEN")
	}
	return unchecked(command)
}

// withLength adds the command that counts the elements which another command lists.
func withLength(lists []any, counts string) crossCheck {
	return crossCheck{[][]any{lists, {counts, lists[1]}}, func(x exchange) bool {
		elements, _ := x.results[0].([]any)
		return x.first(counts) == int64(len(elements))
	}}
}

// describeOneString reports whether all reads of a key have found the same string, or all have found nothing.
func describeOneString(x exchange) bool {
	value, exists := x.first("GET").(string)
	count, kind := int64(0), "none"
	if exists {
		count, kind = 1, "string"
	}
	sameValue := reflect.DeepEqual(x.first("MGET"), x.of("GET")) && x.first("STRLEN") == int64(len(value))
	sameKey := x.first("EXISTS") == count && x.first("TYPE") == kind

	// Before Redis 7.2, the remaining time goes on during a transaction. So only its sign can be compared.
	millis, seconds := min(integer(x.first("PTTL")), 0), min(integer(x.first("TTL")), 0)
	sameExpiry := millis == seconds && millis >= noKey && (millis != noKey) == exists
	return sameValue && sameKey && sameExpiry
}
