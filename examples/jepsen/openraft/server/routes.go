package main

import (
	"encoding/json"
	"fmt"
	"net/http"

	"github.com/hashicorp/raft"
)

func routes(node *raft.Raft, data *registers) http.Handler {
	mux := http.NewServeMux()
	ofLeader := func(pattern string, answer func(*http.Request) (any, error)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			if node.State() != raft.Leader {
				http.Error(w, "not the leader", http.StatusMisdirectedRequest)
			} else if result, err := answer(r); err != nil { // it may still take effect
				http.Error(w, err.Error(), http.StatusInternalServerError)
			} else {
				fmt.Fprint(w, result)
			}
		})
	}
	// Even a read is an entry in the log, so it is linearizable.
	ofLeader("POST /{f}/{key}", func(r *http.Request) (any, error) {
		c := command{F: r.PathValue("f"), Key: r.PathValue("key"), Old: r.Header.Get("If-Match"), Value: bodyOf(r)}
		applied := node.Apply(must(json.Marshal(c)), timeout)
		err := applied.Error()
		if err != nil {
			return nil, err
		}
		return applied.Response(), nil
	})
	// GetConfiguration includes a change that is not committed yet. The barrier after it waits for that.
	ofLeader("GET /members", func(*http.Request) (any, error) {
		return node.GetConfiguration().Configuration().Servers, node.Barrier(timeout).Error()
	})
	ofLeader("PUT /members/{id}", func(r *http.Request) (any, error) {
		id, address := raft.ServerID(r.PathValue("id")), raft.ServerAddress(bodyOf(r))
		return "added", node.AddVoter(id, address, 0, timeout).Error()
	})
	ofLeader("DELETE /members/{id}", func(r *http.Request) (any, error) {
		return "removed", node.RemoveServer(raft.ServerID(r.PathValue("id")), 0, timeout).Error()
	})
	mux.HandleFunc("GET /keys/{key}", func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, data.perform(command{F: "read", Key: r.PathValue("key")}))
	})
	return mux
}
