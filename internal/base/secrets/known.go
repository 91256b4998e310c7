package secrets

import (
	_ "embed"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// This file says what is known to be no secret. The patterns for names apply to the results of normal.

//go:embed words.txt
var wordList string

// commonWords has the choices of servers' settings, and the usual words of scripts and logs.
var commonWords = sync.OnceValue(func() map[string]bool { //nolint:gochecknoglobals // a table
	all := map[string]bool{}
	for word := range strings.FieldsSeq(wordList) {
		all[word] = true
	}
	return all
})

func isCommonWord(lower string) bool { return commonWords()[lower] }

// measures are the words with which the names of numbers, sizes and durations end.
const measures = `time|timeout|interval|delay|period|ttl|ms|seconds|size|bytes|len|length|limit|count|cost|keys|connections|port`

var (
	// secretName matches the names that suggest a secret or an account. Even their numbers and common words are hidden.
	secretName = regexp.MustCompile(`pass|pwd|secret|token|key|credential|auth|cookie|salt|licen[sc]e|user|account|login|digest|private|` +
		`(^|-)(pw|pin|otp|code|seed)($|-)`)
	endsInMeasure = regexp.MustCompile(`(^|-)(` + measures + `)$|keyspace-events$`)
	// quantityName matches the names of the settings whose numbers can be large.
	quantityName = regexp.MustCompile(`(^|-)(max[a-z]*|(my|server)?id|(milli)?seconds|` + measures + `|min|save|buffers?|backlog|threshold|` +
		`retention|percent(age|iles)?|factor|priority|entries|value|after|than|epoch|rate|mem|memory|quota|batch|window|frequency|` +
		`weight|keepalive|lag|adj|databases|timer|wait|cache|renew|requests|threads|hz)($|-)|^unixsocketperm$`)
	// placeName matches the names of the settings with one file, folder or name of a node.
	placeName = regexp.MustCompile(`(dir|directory|file|filename|path|location|unixsocket|hostname|nodename|-host|-ip|address)$|` +
		`^(name|host|include|loadmodule|master-set|master-name|locale-collate|syslog-ident|notify-keyspace-events)$|-script$`)
	// addressName matches the names of the settings with several addresses, or another list that names no account.
	addressName = regexp.MustCompile(`^(bind|bind-source-addr|replicaof|slaveof|initial-cluster|endpoints|servers?(-\d+)?|group-\d+|` +
		`monitor|known-(replica|slave|sentinel)|myid|log-outputs|cipher-suites|feature-gates|tls-(protocols|ciphers|ciphersuites))$|` +
		`(-urls|-whitelist|[-_]cpulist)$`)

	switchValue = regexp.MustCompile(`(?i)^(yes|no|true|false|on|off|)$`)
	// smallNumber matches the numbers that are too short to be a secret, and those with a unit.
	smallNumber = regexp.MustCompile(`(?i)^-?\d{1,3}(\.\d{1,3})?$|^(\d{1,6}(\.\d+)?([kmgt]i?b?|[num]?s|min|h|d|%))+$`)
	number      = regexp.MustCompile(`(?i)^-?\d+(\.\d+)?([kmgt]i?b?|b|[num]?s)?$`)
	// place matches paths, hosts and lists of them. A user, a password or a query would need an @ or a ?.
	place = regexp.MustCompile(`^[\w./\\:,;=|*\[\]$(){}%-]+$`)
	// urlPath matches a URL with a path, which can be a token.
	urlPath = regexp.MustCompile(`://[^/,]+/[^,]`)
	// address matches an IPv4 address, with or without a port.
	address = regexp.MustCompile(`^\d{1,3}(\.\d{1,3}){3}(:\d{1,5})?$`)
	// usualPath matches the paths below the usual folders of a container.
	usualPath = regexp.MustCompile(`^(\.|/(bin|bitnami|conf|config|data|dev|etc|home|mnt|opt|run|sbin|scripts|srv|tmp|usr|var))(/[\w.-]*)*$`)
	// fileName matches the name of a script or of a file with settings.
	fileName = regexp.MustCompile(`^[\w./-]+\.(conf|cfg|cnf|acl|ya?ml|properties|sh|sql)$`)
	// reference matches the use of a variable in a script.
	reference = regexp.MustCompile(`^\$([A-Z_][A-Z_]*|\{[A-Z_][A-Z_\d]*\}|\([A-Z_][A-Z_\d]*\)|[a-z@*?!#\d])$`)
	// punctuation matches the operators of a shell, and the brackets of YAML and JSON.
	punctuation = regexp.MustCompile(`^([^\pL\pN]{1,3}|\d?>&\d|\d>>?|<<-?EOF|\[(Unit|Service|Install)\])$`)
	// takesClass matches the names of the settings whose value is a class of Java, and className matches such a value.
	takesClass = regexp.MustCompile(`(factory|provider(-\d+|-sasl|-x509)?|class(-name)?|cnxn-socket|manager-name)$`)
	className  = regexp.MustCompile(`^([a-z][a-z\d]*\.){2,}[A-Z][A-Za-z\d]*$`)
	// nestedSettings matches a mapping of YAML in one line, such as etcd's {cert-file: /etc/a.pem, auto-tls: true}.
	nestedSettings = regexp.MustCompile(`^\{` + nestedSetting.String() + `(, ` + nestedSetting.String() + `)*\}$`)
	nestedSetting  = regexp.MustCompile(`[a-z]+(-[a-z]+)+: ("([^"\\]|\\.)*"|'[^']*'|\[[^\]"']*\]|[^\s,{}"']+)`)
	camelHump      = regexp.MustCompile(`([a-z])([A-Z])`)
)

// normal returns the name of a setting, a flag or a property in lower case, with hyphens between its words.
func normal(name string) string {
	name = strings.TrimLeft(strings.TrimPrefix(name, "-D"), "-")
	name = strings.ToLower(camelHump.ReplaceAllString(name, "$1-$2"))
	return strings.TrimPrefix(strings.NewReplacer("_", "-", ".", "-").Replace(name), "zookeeper-")
}

func suggestsSecret(name string) bool {
	return secretName.MatchString(name) && !endsInMeasure.MatchString(name) && !placeName.MatchString(name)
}

// isChoice reports whether a word is made of common words, as allkeys-lru and remote_apply are.
func isChoice(word string) bool {
	word = strings.ToLower(word)
	parts := strings.FieldsFunc(word, func(r rune) bool { return strings.ContainsRune("-_.,:() *", r) })
	isUnknown := func(part string) bool {
		return !isCommonWord(part) && (len(part) > 1 || !smallNumber.MatchString(part))
	}
	hasSecretPart := slices.ContainsFunc(parts, func(part string) bool { return strings.HasPrefix(part, "pass") || part == "secret" })
	return len(parts) > 0 && !hasSecretPart && !slices.ContainsFunc(parts, isUnknown)
}

// isHarmless reports whether a word is known to be no secret, unless it follows a name that suggests one.
func isHarmless(word string) bool {
	for _, pattern := range []*regexp.Regexp{switchValue, smallNumber, address, usualPath, fileName, reference, punctuation} {
		if pattern.MatchString(word) {
			return true
		}
	}
	return isChoice(word)
}

func isPlace(word string) bool { return place.MatchString(word) && !urlPath.MatchString(word) }
