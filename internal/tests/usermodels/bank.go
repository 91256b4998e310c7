package usermodels

import (
	"fmt"
	"hash/fnv"
	"maps"
	"math/rand/v2"
	"slices"

	"github.com/anishathalye/porcupine"
)

const (
	bankAccounts   = 8
	openingBalance = 100 // a few transfers can empty an account, so some transfers are refused
)

type bankInput struct {
	Audit    bool // reads all balances; otherwise the input is a transfer
	From, To int
	Amount   int
}

type bankOutput struct {
	Balances    map[int]int
	OK, Unknown bool
}

func openAccounts() map[int]int {
	balances := map[int]int{}
	for account := range bankAccounts {
		balances[account] = openingBalance
	}
	return balances
}

// bank moves money between accounts that cannot be overdrawn. Most transfers commute.
func bank() Subject {
	return Subject{
		Name: "bank", Default: defaultShape(6), UnknownOutput: bankOutput{Unknown: true},
		Model: porcupine.Model{
			Init:  func() any { return openAccounts() },
			Step:  stepBank,
			Equal: func(a, b any) bool { return maps.Equal(a.(map[int]int), b.(map[int]int)) },
			Hash:  hashBank,
			DescribeOperation: func(input, output any) string {
				in, out := input.(bankInput), output.(bankOutput)
				if in.Audit {
					return fmt.Sprintf("audit() -> %v", out.Balances)
				}
				return fmt.Sprintf("transfer(%d from %d to %d) -> %t", in.Amount, in.From, in.To, out.OK)
			},
		},
		request: requestBank, serve: serveBank, corrupt: tearAudit,
	}
}

func stepBank(state, input, output any) (bool, any) {
	balances, in, out := state.(map[int]int), input.(bankInput), output.(bankOutput)
	if in.Audit {
		return out.Unknown || maps.Equal(balances, out.Balances), state
	}
	if balances[in.From] < in.Amount {
		return out.Unknown || !out.OK, state
	}
	next := maps.Clone(balances)
	next[in.From] -= in.Amount
	next[in.To] += in.Amount
	return out.Unknown || out.OK, next
}

func hashBank(state any) uint64 {
	balances := state.(map[int]int)
	hash := fnv.New64a()
	for account := range bankAccounts {
		balance := balances[account]
		hash.Write([]byte{byte(balance), byte(balance >> 8)})
	}
	return hash.Sum64()
}

func requestBank(r *rand.Rand, _ int, _ porcupine.Operation) any {
	if r.IntN(4) == 0 {
		return bankInput{Audit: true}
	}
	from := r.IntN(bankAccounts)
	to := (from + 1 + r.IntN(bankAccounts-1)) % bankAccounts
	return bankInput{From: from, To: to, Amount: 1 + r.IntN(openingBalance/2)}
}

func serveBank() func(any) any {
	balances := openAccounts()
	return func(input any) any {
		in := input.(bankInput)
		if in.Audit {
			return bankOutput{Balances: maps.Clone(balances)}
		}
		if balances[in.From] < in.Amount {
			return bankOutput{}
		}
		balances[in.From] -= in.Amount
		balances[in.To] += in.Amount
		return bankOutput{OK: true}
	}
}

// tearAudit answers an audit with the debit of a recent transfer but without its credit.
func tearAudit(op porcupine.Operation, earlier []porcupine.Operation) any {
	index := slices.IndexFunc(earlier, func(other porcupine.Operation) bool { return other.Output.(bankOutput).OK })
	if !op.Input.(bankInput).Audit || index < 0 {
		return nil
	}
	transfer := earlier[index].Input.(bankInput)
	balances := maps.Clone(op.Output.(bankOutput).Balances)
	balances[transfer.To] -= transfer.Amount
	return bankOutput{Balances: balances}
}
