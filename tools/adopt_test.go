package tools_test

import (
	"fmt"
	"go/types"
	"slices"
	"strings"
)

// adopt makes the internal types that users can reach a part of both APIs, so that apidiff compares their fields
// and methods. Users cannot write the name of such a type, so it may be renamed or moved. Therefore adopt names it
// after the way to reach it, such as TypeOf(faultline.Hunt.Findings[]).
func adopt(before, now []*types.Package) {
	for _, p := range slices.Concat(before, now) {
		adoptAliases(p)
	}
	a := adopter{
		oldRoot: findPackage(before, module),
		newRoot: findPackage(now, module),
		seen:    map[[2]types.Type]bool{},
	}
	for _, old := range before {
		current := findPackage(now, old.Path())
		if current == nil {
			continue // apidiff reports the missing package
		}
		for _, name := range old.Scope().Names() {
			a.matchObjects(old.Name(), old.Scope().Lookup(name), current.Scope().Lookup(name))
		}
	}
}

// findPackage returns nil if no package has the path.
func findPackage(all []*types.Package, path string) *types.Package {
	for _, p := range all {
		if p.Path() == path {
			return p
		}
	}
	return nil
}

// adoptAliases treats `type T = internal.U` as the declaration of T. Users cannot tell the two apart,
// but apidiff identifies types by package and name. It would report each use of T, and would not
// compare its fields and methods.
func adoptAliases(p *types.Package) {
	for _, name := range p.Scope().Names() {
		alias, ok := p.Scope().Lookup(name).(*types.TypeName)
		if !ok || !alias.Exported() {
			continue
		}
		named, ok := types.Unalias(alias.Type()).(*types.Named)
		if ok && isInternalType(named) {
			*named.Obj() = *types.NewTypeName(alias.Pos(), p, name, named)
			*alias = *named.Obj()
		}
	}
}

// An adopter walks through the released and the current API side by side. It moves the internal types that it
// meets at the same place to the root packages, under the same name.
type adopter struct {
	oldRoot, newRoot *types.Package
	seen             map[[2]types.Type]bool
}

// matchObjects matches the types of a declaration, field or method of owner. current is nil if it was removed.
func (a adopter) matchObjects(owner string, old, current types.Object) {
	if old.Exported() && current != nil {
		a.match(owner+"."+old.Name(), old.Type(), current.Type())
	}
}

// container is a pointer, slice, array, map or channel.
type container interface{ Elem() types.Type }

// match visits two types that users reach by the same path. It stops where their shapes differ, which apidiff reports.
func (a adopter) match(path string, old, current types.Type) {
	old, current = types.Unalias(old), types.Unalias(current)
	pair := [2]types.Type{old, current}
	if a.seen[pair] {
		return
	}
	a.seen[pair] = true
	switch old := old.(type) {
	case *types.Named:
		if current, ok := current.(*types.Named); ok {
			a.rename(path, old, current)
			a.match(path, old.Underlying(), current.Underlying())
			a.matchMethods(path, types.NewPointer(old), current)
		}
	case *types.Interface:
		a.matchMethods(path, old, current)
	case *types.Struct:
		a.matchFields(path, old, current)
	case *types.Signature:
		if current, ok := current.(*types.Signature); ok {
			a.matchTuples(path+" parameter", old.Params(), current.Params())
			a.matchTuples(path+" result", old.Results(), current.Results())
		}
	case *types.Map:
		if current, ok := current.(*types.Map); ok {
			a.match(path+"[key]", old.Key(), current.Key())
			a.match(path+"[]", old.Elem(), current.Elem())
		}
	case *types.Pointer:
		if current, ok := current.(*types.Pointer); ok {
			a.match(path, old.Elem(), current.Elem())
		}
	case container:
		if current, ok := current.(container); ok {
			a.match(path+"[]", old.Elem(), current.Elem())
		}
	}
}

func (a adopter) matchMethods(path string, old, current types.Type) {
	for method := range types.NewMethodSet(old).Methods() {
		a.matchObjects(path, method.Obj(), member(current, method.Obj()))
	}
}

func (a adopter) matchFields(path string, old *types.Struct, current types.Type) {
	for field := range old.Fields() {
		a.matchObjects(path, field, member(current, field))
		// The exported fields of an embedded struct can be reached even if the struct itself is not exported.
		embedded, ok := field.Type().Underlying().(*types.Struct)
		if ok && field.Embedded() && !field.Exported() {
			a.matchFields(path, embedded, current)
		}
	}
}

func (a adopter) matchTuples(path string, old, current *types.Tuple) {
	for i := range min(old.Len(), current.Len()) {
		a.match(fmt.Sprintf("%s %d", path, i+1), old.At(i).Type(), current.At(i).Type())
	}
}

// member returns the field or method of t that has the same name as `like`, or nil.
func member(t types.Type, like types.Object) types.Object {
	found, _, _ := types.LookupFieldOrMethod(t, true, like.Pkg(), like.Name())
	return found
}

// rename moves a released internal type, and the type that has taken its place, to the root packages.
func (a adopter) rename(path string, old, current *types.Named) {
	if !isInternalType(old) {
		return
	}
	name := "TypeOf(" + path + ")"
	move(old, a.oldRoot, name)
	if isInternalType(current) {
		move(current, a.newRoot, name)
		return
	}
	// The type has become public, or has already taken the place of another one.
	a.newRoot.Scope().Insert(types.NewTypeName(current.Obj().Pos(), a.newRoot, name, current))
}

func isInternalType(t *types.Named) bool {
	p := t.Obj().Pkg()
	return p != nil && isInternal(p) && strings.HasPrefix(p.Path(), module)
}

func move(t *types.Named, to *types.Package, name string) {
	*t.Obj() = *types.NewTypeName(t.Obj().Pos(), to, name, t.Origin())
	to.Scope().Insert(t.Obj())
}
