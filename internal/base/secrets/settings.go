package secrets

import (
	"regexp"
	"strconv"
	"strings"
)

// wordOfValue matches a word of a setting, with its quotes.
var wordOfValue = regexp.MustCompile(`(?:"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'|\S)+`)

// Setting returns the value of a server's setting as it may be shown. key is a setting of Redis, such as "save" or
// "sentinel auth-pass", a key of zoo.cfg, a property of Java, or a flag. The value is as it is written, with its quotes.
func (s *Set) Setting(key, value string) (shown string) {
	if className.MatchString(value) && takesClass.MatchString(normal(key)) {
		return value
	}
	if nestedSettings.MatchString(value) && !suggestsSecret(normal(key)) {
		return nestedSetting.ReplaceAllStringFunc(value, func(setting string) string {
			name, own, _ := strings.Cut(setting, ": ")
			return name + ": " + s.Setting(name, own)
		})
	}
	words := wordOfValue.FindAllString(value, -1)
	return withWords(value, wordOfValue, s.settingWords(key, words, value))
}

// withWords replaces the words of a text, and keeps what stands between them. If there are fewer new words, the last one
// replaces the rest of the text.
func withWords(text string, word *regexp.Regexp, words []string) string {
	var b strings.Builder
	places, end := word.FindAllStringIndex(text, -1), 0
	for i, shown := range words {
		b.WriteString(text[end:places[i][0]])
		b.WriteString(shown)
		end = places[i][1]
	}
	if len(words) == len(places) {
		b.WriteString(text[end:])
	}
	return b.String()
}

// ofAllPrimaries matches the settings of Sentinel whose first word is not the name of a primary.
var ofAllPrimaries = regexp.MustCompile(`^(sentinel-.*|announce-.*|resolve-hostnames|deny-scripts-reconfig|myid|current-epoch)$`)

// settingWords returns the words of a value as they may be shown. A secret of several words becomes one stand-in.
// whole is the text that the words come from.
func (s *Set) settingWords(key string, words []string, whole string) []string {
	first, second, isForSentinel := strings.Cut(key, " ")
	name := normal(first)
	switch {
	case len(words) == 0:
		return nil
	case name == "sentinel" && !isForSentinel && isChoice(words[0]), name == "sentinel" && words[0] == "auth-pass":
		return append(words[:1:1], s.rest("sentinel "+words[0], words[1:])...)
	case isForSentinel && !ofAllPrimaries.MatchString(normal(second)) && len(words) > 1 && isPlace(unquote(words[0])):
		return append(words[:1:1], s.afterPrimary(second, words[0], words[1:])...)
	case isForSentinel:
		return s.settingWords(second, words, whole)
	case name == "user":
		return s.account(words)
	case name == "rename-command" && len(words) > 1 && commandName.MatchString(unquote(words[0])):
		return []string{words[0], s.secretAfter(key, words[0], strings.Join(words[1:], " "))}
	case suggestsSecret(name) && !switchValue.MatchString(unquote(strings.TrimSpace(whole))):
		return []string{s.secretWords(key, words, strings.TrimSpace(whole))}
	}
	return s.ordinaryWords(key, words)
}

// commandName matches the names of Redis's commands.
var commandName = regexp.MustCompile(`^([A-Z]{3,20}|[a-z]{3,20})$`)

func (s *Set) rest(key string, words []string) []string {
	return s.settingWords(key, words, strings.Join(words, " "))
}

// afterPrimary handles the words of a sentinel's setting that follow the name of its primary.
func (s *Set) afterPrimary(key, primary string, words []string) []string {
	if suggestsSecret(normal(key)) {
		return []string{s.secretAfter(key, primary, strings.Join(words, " "))}
	}
	return s.rest(key, words)
}

// secretAfter hides a value that follows another word than its setting's name.
func (s *Set) secretAfter(key, before, value string) string {
	shown := s.Secret(key, value)
	if shown != value {
		s.remember(unquote(value), shown, unquote(before))
	}
	return shown
}

// secretWords hides a value as a whole. A server may take only its first word, as Redis does before a comment.
func (s *Set) secretWords(key string, words []string, whole string) string {
	shown := s.Secret(key, whole)
	if len(words) > 1 {
		s.remember(unquote(words[0]), shown, key)
	}
	return shown
}

// ordinaryWords handles a setting whose name suggests no secret.
func (s *Set) ordinaryWords(key string, words []string) (shown []string) {
	name := normal(key)
	hasQuantities, hasAddresses := quantityName.MatchString(name), addressName.MatchString(name)
	for i, word := range words {
		if strings.HasPrefix(word, "#") { // Redis refuses such a comment, and prints it
			return append(shown, s.Secret("comment", strings.Join(words[i:], " ")))
		}
		plain := unquote(strings.TrimSuffix(word, ","))
		takesPlace := hasAddresses || i == 0 && placeName.MatchString(name)
		if !isHarmless(plain) && (!hasQuantities || !number.MatchString(plain)) && (!takesPlace || !isPlace(plain)) {
			word = s.Secret(key, word)
		}
		shown = append(shown, word)
	}
	return shown
}

var (
	// permission matches the rules of an ACL that name commands, keys or channels.
	permission = regexp.MustCompile(`^\(?([+-]@?[a-z_.|]+|(%[RW]+)?~\S*|&\S*|on|off|nopass|(all|no|reset)(keys|channels|commands|pass)?|` +
		`(skip-)?sanitize-payload|clearselectors)\)?$`)
	digestRule = regexp.MustCompile(`^[#!][[:xdigit:]]{64}$`)
)

// account handles the line "user" of Redis, which has a name and rules.
func (s *Set) account(words []string) []string {
	shown := []string{words[0]}
	if unquote(words[0]) != "default" {
		shown[0] = s.Secret("user", words[0])
	}
	for _, word := range words[1:] {
		shown = append(shown, s.rule(word))
	}
	return shown
}

func (s *Set) rule(word string) string {
	switch rule := unquote(word); {
	case permission.MatchString(rule):
		return word
	case digestRule.MatchString(rule):
		shown := s.standInFor("password", strings.ToLower(rule[1:]), "")
		s.remember(rule[1:], shown, "")
		return rule[:1] + shown
	case len(rule) > 1 && (rule[0] == '>' || rule[0] == '<'):
		password := rule[1:]
		if strings.ContainsAny(password, " \t\"'") {
			password = strconv.Quote(password)
		}
		return rule[:1] + s.secretAfter("password", rule[:1], password)
	}
	return s.Secret("rule", word)
}

var (
	// ofServer matches the beginning of the variables in which the servers and their usual images take settings.
	ofServer = regexp.MustCompile(`^(ETCD|ETCDCTL|REDIS_SENTINEL|REDIS|VALKEY_SENTINEL|VALKEY|ZOO_CFG|ZOO|ZOOKEEPER|ZK)_`)
	// holdsCommand matches the variables, and the keys of a unit of systemd, whose values are commands or their arguments.
	holdsCommand = regexp.MustCompile(`^((DAEMON|JAVA|JAVA_TOOL|JVM|ETCD|REDIS|VALKEY)(_EXTRA)?_(ARGS|OPTS|OPTIONS|FLAGS)|` +
		`(SERVER_|CLIENT_)?JVMFLAGS|ZOO_CFG_EXTRA|Environment|Exec[A-Z]\w+)$`)
)

// Variable returns the value of an environment variable as it may be shown.
func (s *Set) Variable(name, value string) (shown string) {
	plain, prefix := withoutQuotes(value), ofServer.FindString(name)
	switch {
	case switchValue.MatchString(plain):
		return value
	case holdsCommand.MatchString(name):
		if len(wordOfValue.FindAllString(value, 2)) > 1 { // the quotes belong to its first and last word
			plain = value
		}
		return strings.Replace(value, plain, s.arguments(plain), 1)
	case prefix == "" || suggestsSecret(normal(name)):
		return s.Secret(name, value)
	case strings.Contains(plain, "\n") || strings.HasPrefix(plain, "-D"):
		return strings.Replace(value, plain, s.lines(plain), 1)
	}
	return strings.Replace(value, plain, s.Setting(strings.TrimPrefix(name, prefix), plain), 1)
}
