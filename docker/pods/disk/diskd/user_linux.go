package diskd

import (
	"fmt"
	"os"
	"os/user"
	"slices"
	"strconv"
	"strings"
	"syscall"
)

// account is the user as whom the program runs.
type account struct {
	syscall.Credential
	home string
}

// findAccount resolves USER[:GROUP] as container engines do. Each part is a name or a number, and a
// number need not be in /etc/passwd or /etc/group. It returns nil for "".
func findAccount(spec string) (*account, error) {
	if spec == "" {
		return nil, nil //nolint:nilnil // the program keeps the supervisor's user
	}
	name, group, _ := strings.Cut(spec, ":")
	find := user.Lookup
	uid, numeric := number(name)
	if numeric {
		find = user.LookupId
	}
	a := &account{Credential: syscall.Credential{Uid: uid}, home: "/"}
	u, err := find(name)
	if err != nil && !numeric {
		return nil, fmt.Errorf("disk: the image's user %.100q is not in its /etc/passwd", name)
	}
	if err == nil {
		a.Uid, _ = number(u.Uid)
		a.Gid, _ = number(u.Gid)
		a.home = u.HomeDir
		ids, _ := u.GroupIds() // the image may have no /etc/group
		for _, id := range ids {
			if gid, ok := number(id); ok && group == "" {
				a.Groups = append(a.Groups, gid)
			}
		}
	}
	if gid, ok := number(group); ok {
		a.Gid = gid
	} else if group != "" {
		g, err := user.LookupGroup(group)
		if err != nil {
			return nil, fmt.Errorf("disk: the image's group %.100q is not in its /etc/group", group)
		}
		a.Gid, _ = number(g.Gid)
	}
	return a, nil
}

func number(text string) (id uint32, ok bool) {
	n, err := strconv.ParseUint(text, 10, 32)
	return uint32(n), err == nil
}

// apply makes a process start as this user. The engine has set HOME for root, unless the image sets it.
func (a *account) apply(attr *os.ProcAttr) {
	if a == nil {
		return
	}
	attr.Sys.Credential = &a.Credential
	if slices.Contains([]string{"", "/", "/root"}, os.Getenv("HOME")) {
		attr.Env = append(slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "HOME=") }), "HOME="+a.home)
	}
}
