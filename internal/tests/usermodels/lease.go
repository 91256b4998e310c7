package usermodels

import (
	"fmt"
	"math/rand/v2"

	"github.com/anishathalye/porcupine"
)

type leaseInput struct {
	Op    string // acquire, renew, release, or expire, with which the servers end the current lease
	Lock  string
	Token int
}

type leaseOutput struct {
	OK, Unknown bool
	Token       int
}

type leaseState struct {
	Held  bool
	Token int // the newest fencing token
}

// leaseLock is a service of named locks with leases and fencing tokens, partitioned by lock.
func leaseLock() Subject {
	return Subject{
		Name: "lease", Default: defaultShape(12), UnknownOutput: leaseOutput{Unknown: true},
		Model: porcupine.Model{
			Partition:         partitionBy(func(in leaseInput) string { return in.Lock }),
			Init:              func() any { return leaseState{} },
			Step:              stepLease,
			DescribeOperation: func(input, output any) string { return fmt.Sprintf("%+v -> %+v", input, output) },
		},
		request: requestLease, serve: serveLease, corrupt: reuseToken,
	}
}

func stepLease(state, input, output any) (bool, any) {
	lock, in, out := state.(leaseState), input.(leaseInput), output.(leaseOutput)
	switch {
	case in.Op == "expire":
		return true, leaseState{Token: lock.Token}
	case in.Op == "acquire" && !lock.Held:
		return out.Unknown || out.OK && out.Token == lock.Token+1, leaseState{Held: true, Token: lock.Token + 1}
	case in.Op == "acquire", !lock.Held, in.Token != lock.Token:
		return out.Unknown || !out.OK, state
	default:
		lock.Held = in.Op == "renew"
		return out.Unknown || out.OK, lock
	}
}

func requestLease(r *rand.Rand, _ int, last porcupine.Operation) any {
	if granted, _ := last.Output.(leaseOutput); granted.Token > 0 {
		op := []string{"renew", "release", "release"}[r.IntN(3)]
		return leaseInput{Op: op, Lock: last.Input.(leaseInput).Lock, Token: granted.Token}
	}
	lock := fmt.Sprint("lock", r.IntN(3))
	if r.IntN(20) == 0 {
		return leaseInput{Op: "expire", Lock: lock}
	}
	return leaseInput{Op: "acquire", Lock: lock}
}

func serveLease() func(any) any {
	issued, holders := map[string]int{}, map[string]int{}
	return func(input any) any {
		in := input.(leaseInput)
		holder, held := holders[in.Lock]
		switch {
		case in.Op == "acquire" && !held:
			issued[in.Lock]++
			holders[in.Lock] = issued[in.Lock]
			return leaseOutput{OK: true, Token: issued[in.Lock]}
		case in.Op == "renew" && holder == in.Token:
			return leaseOutput{OK: true, Token: holder}
		case in.Op == "expire", in.Op == "release" && holder == in.Token:
			delete(holders, in.Lock)
			return leaseOutput{OK: true}
		default:
			return leaseOutput{}
		}
	}
}

// reuseToken grants a lock with the token of an earlier grant, as a server would that lost the grant.
func reuseToken(op porcupine.Operation, earlier []porcupine.Operation) any {
	if op.Input.(leaseInput).Op != "acquire" {
		return nil
	}
	for _, other := range earlier {
		if other.Input == op.Input && other.Output.(leaseOutput).OK {
			return other.Output
		}
	}
	return nil
}
