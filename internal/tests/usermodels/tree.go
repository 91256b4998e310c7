package usermodels

import (
	"fmt"
	"math/rand/v2"
	"path"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"
)

type treeInput struct {
	Op           string // create, remove, rename, stat or list
	Path, Target string
	Inode        int
}

type treeOutput struct {
	Err     string
	Inode   int
	Names   []string
	Unknown bool
}

type treeEntry struct {
	Path  string
	Inode int
}

type treeState struct {
	Entries []treeEntry // sorted by path
}

func (s treeState) find(name string) (int, bool) {
	return slices.BinarySearchFunc(s.Entries, name, func(e treeEntry, name string) int { return strings.Compare(e.Path, name) })
}

func (s treeState) canCreate(name string) bool {
	_, exists := s.find(name)
	_, hasParent := s.find(path.Dir(name))
	return !exists && hasParent
}

func (s treeState) children(name string) []string {
	var names []string
	for _, entry := range s.Entries {
		if path.Dir(entry.Path) == name {
			names = append(names, path.Base(entry.Path))
		}
	}
	return names
}

// step returns the next state and the expected output, and leaves s unchanged.
func (s treeState) step(in treeInput) (treeState, treeOutput) {
	index, exists := s.find(in.Path)
	switch {
	case in.Op == "create" && s.canCreate(in.Path):
		return treeState{slices.Insert(slices.Clone(s.Entries), index, treeEntry{in.Path, in.Inode})}, treeOutput{}
	case !exists:
		return s, treeOutput{Err: "not found"}
	case in.Op == "stat":
		return s, treeOutput{Inode: s.Entries[index].Inode}
	case in.Op == "list":
		return s, treeOutput{Names: s.children(in.Path)}
	case in.Op == "remove" && len(s.children(in.Path)) == 0:
		return treeState{slices.Delete(slices.Clone(s.Entries), index, index+1)}, treeOutput{Inode: s.Entries[index].Inode}
	case in.Op == "rename" && s.canCreate(in.Target):
		entries := slices.Clone(s.Entries)
		for i, entry := range entries {
			if entry.Path == in.Path || strings.HasPrefix(entry.Path, in.Path+"/") {
				entries[i].Path = in.Target + entry.Path[len(in.Path):]
			}
		}
		slices.SortFunc(entries, func(a, b treeEntry) int { return strings.Compare(a.Path, b.Path) })
		return treeState{entries}, treeOutput{}
	default:
		return s, treeOutput{Err: "conflict"}
	}
}

// fileTree is a tree of directories and files, in which a rename moves a directory with all its files.
func fileTree() Subject {
	empty := treeState{Entries: []treeEntry{{Path: "/"}}}
	return Subject{
		Name: "tree", Default: defaultShape(6), UnknownOutput: treeOutput{Unknown: true},
		Model: porcupine.Model{
			Init: func() any { return empty },
			Step: func(state, input, output any) (bool, any) {
				next, want := state.(treeState).step(input.(treeInput))
				got := output.(treeOutput)
				return got.Unknown || got.Err == want.Err && got.Inode == want.Inode && slices.Equal(got.Names, want.Names), next
			},
			Equal:             func(a, b any) bool { return slices.Equal(a.(treeState).Entries, b.(treeState).Entries) },
			DescribeOperation: func(input, output any) string { return fmt.Sprintf("%+v -> %+v", input, output) },
		},
		request: requestTree,
		serve: func() func(any) any {
			tree := empty
			return func(input any) any {
				var out treeOutput
				tree, out = tree.step(input.(treeInput))
				return out
			}
		},
		corrupt: statRemovedFile,
	}
}

func requestTree(r *rand.Rand, id int, _ porcupine.Operation) any {
	op := []string{"create", "create", "create", "remove", "remove", "rename", "stat", "stat", "list"}[r.IntN(9)]
	in := treeInput{Op: op, Path: fmt.Sprint("/dir", r.IntN(4)), Target: fmt.Sprint("/dir", r.IntN(4)), Inode: id}
	if op != "list" && r.IntN(4) > 0 {
		in.Path += fmt.Sprint("/file", r.IntN(4))
		in.Target += fmt.Sprint("/file", r.IntN(4))
	}
	return in
}

// statRemovedFile answers a stat with the inode of a removed file, as a stale cache would.
func statRemovedFile(op porcupine.Operation, earlier []porcupine.Operation) any {
	stat := op.Input.(treeInput)
	for _, other := range earlier {
		in, out := other.Input.(treeInput), other.Output.(treeOutput)
		if stat.Op == "stat" && in.Op == "remove" && in.Path == stat.Path && out.Err == "" {
			return treeOutput{Inode: out.Inode}
		}
	}
	return nil
}
