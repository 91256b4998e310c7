package storedfields

import (
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"time"
)

// fieldsOf returns the sorted paths and JSON types of all fields of these types, such as ".faults[].id string".
// It encodes an example of each type in which no field is empty. So it sees tags, embedded structs and methods named
// MarshalJSON exactly as encoding/json does.
func fieldsOf(contents ...any) ([]string, error) {
	fields := map[string]bool{}
	for _, content := range contents {
		example := reflect.New(reflect.TypeOf(content))
		filler{}.fill(example.Elem())
		text, err := json.Marshal(example.Interface())
		if err != nil {
			return nil, fmt.Errorf("cannot encode an example of %T: %w", content, err)
		}
		var decoded any
		err = json.Unmarshal(text, &decoded)
		if err != nil {
			return nil, err
		}
		collect(fields, "", decoded)
	}
	return slices.Sorted(maps.Keys(fields)), nil
}

const (
	// anyText is the example of a string. In a path, it stands for every key of a map.
	anyText = "*"
	// anyValue is the example of a field that can hold any JSON.
	anyValue = "any value"
	// nestingMax is how often an example nests a type in itself. The second level shows the field that does so.
	nestingMax = 2
)

// A filler makes examples. It counts the values of each type that enclose the current one.
type filler map[reflect.Type]int

// fill sets every exported field below v to a value that is not empty.
func (f filler) fill(v reflect.Value) {
	if f[v.Type()] == nestingMax {
		return
	}
	f[v.Type()]++
	defer func() { f[v.Type()]-- }()
	switch kind := v.Kind(); {
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(time.Unix(1, 0)))
	case v.Type() == reflect.TypeFor[json.RawMessage]():
		v.SetBytes([]byte(`"` + anyValue + `"`))
	case kind == reflect.Struct:
		f.fillStruct(v)
	case kind == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		f.fill(v.Elem())
	case kind == reflect.Slice:
		v.Set(reflect.Append(v, f.example(v.Type().Elem())))
	case kind == reflect.Array:
		for i := range v.Len() {
			f.fill(v.Index(i))
		}
	case kind == reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(f.example(v.Type().Key()), f.example(v.Type().Elem()))
	default:
		fillSingle(v)
	}
}

func (f filler) example(t reflect.Type) reflect.Value {
	v := reflect.New(t).Elem()
	f.fill(v)
	return v
}

func (f filler) fillStruct(v reflect.Value) {
	for i := range v.NumField() {
		field := v.Type().Field(i)
		promotes := field.Anonymous && field.Type.Kind() == reflect.Struct
		if (field.IsExported() || promotes) && field.Tag.Get("json") != "-" {
			f.fill(v.Field(i))
		}
	}
}

func fillSingle(v reflect.Value) {
	switch {
	case v.Kind() == reflect.String:
		v.SetString(anyText)
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(1)
	case v.CanUint():
		v.SetUint(1)
	case v.CanFloat():
		v.SetFloat(1)
	case v.Kind() == reflect.Interface && v.NumMethod() == 0:
		v.Set(reflect.ValueOf(anyValue))
	}
}

// collect adds the fields of decoded JSON.
func collect(fields map[string]bool, path string, value any) {
	switch value := value.(type) {
	case map[string]any:
		for key, element := range value {
			collect(fields, path+"."+key, element)
		}
	case []any:
		for _, element := range value {
			collect(fields, path+"[]", element)
		}
	case string:
		if value == anyValue {
			fields[path+" any"] = true
		} else {
			fields[path+" string"] = true
		}
	case float64:
		fields[path+" number"] = true
	case bool:
		fields[path+" boolean"] = true
	}
}
