// Crashes is a small store of registers and sets for the search of crash states. It keeps its data in
// its own files, with or without a mistake, or in SQLite. README.md explains it.
package main

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"net/http"
	"os"
	"strconv"
	"sync"
)

// A store keeps a value, and a set of values, for each key. Values are integers in JSON. A change is
// durable when its method returns.
type store interface {
	read(key string) string // absent if there is no value
	write(key, value string)
	elements(key string) string // a list in JSON
	contains(key, value string) bool
	add(key, value string)
	remove(key, value string)
}

const absent = "null"

func main() {
	listen := flag.String("listen", "127.0.0.1:8080", "address for clients")
	data := flag.String("data", ".", "data folder, which must exist")
	mistake := flag.String("mistake", none, fmt.Sprint("one of ", mistakes()))
	journal := flag.String("sqlite", "", "use SQLite with this journal_mode, such as delete")
	flag.Parse()
	must(os.Chdir(*data))
	var s store
	if *journal != "" {
		s = openSQLite(*journal)
	} else {
		s = openFiles(*mistake)
	}
	must(http.ListenAndServe(*listen, routes(s)))
}

// routes returns a handler that performs one request at a time.
func routes(s store) http.Handler {
	var mu sync.Mutex
	mux := http.NewServeMux()
	handle := func(pattern string, f func(key, value, old string) any) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			value := r.PathValue("value")
			if _, err := strconv.ParseInt(value, 10, 64); value != "" && err != nil {
				http.Error(w, "the value must be an integer", http.StatusBadRequest)
				return
			}
			mu.Lock()
			defer mu.Unlock()
			fmt.Fprint(w, f(r.PathValue("key"), value, r.PathValue("old")))
		})
	}
	handle("GET /registers/{key}", func(key, _, _ string) any { return s.read(key) })
	handle("PUT /registers/{key}/{value}", func(key, value, _ string) any {
		s.write(key, value)
		return true
	})
	handle("PUT /registers/{key}/{value}/if/{old}", func(key, value, old string) any {
		if s.read(key) != old {
			return false
		}
		s.write(key, value)
		return true
	})
	handle("GET /sets/{key}", func(key, _, _ string) any { return s.elements(key) })
	handle("GET /sets/{key}/{value}", func(key, value, _ string) any { return s.contains(key, value) })
	handle("PUT /sets/{key}/{value}", func(key, value, _ string) any {
		s.add(key, value)
		return true
	})
	handle("DELETE /sets/{key}/{value}", func(key, value, _ string) any {
		s.remove(key, value)
		return true
	})
	return mux
}

// syncFolder makes the names in the data folder durable.
func syncFolder() {
	f, err := os.Open(".")
	must(err)
	must(errors.Join(f.Sync(), f.Close()))
}

// must ends the program after an error, since the state of the files is then unknown.
func must(err error) {
	if err != nil {
		log.Fatal("cannot continue: ", err)
	}
}
