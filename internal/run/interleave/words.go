package interleave

import "fmt"

// Words returns a text such as "A's SET is held while B runs".
func (d Decision) Words() string { return d.WordsBeside(Partner(d.At.Client)) }

// Partner returns B for A, and A for the other clients.
func Partner(client int) int {
	if client == A {
		return B
	}
	return A
}

// WordsBeside is Words for a switch to the given client.
func (d Decision) WordsBeside(target int) string {
	client, other := 'A'+d.At.Client, 'A'+target
	request := fmt.Sprintf("%c's %s", client, Command(d.At.Shape))
	if d.At.Count > 1 {
		request += fmt.Sprint(" no. ", d.At.Count)
	}
	if d.AtCommit {
		request = "the commit of " + request
	}
	switch d.Action {
	case Switch:
		return fmt.Sprintf("%s is held while %c runs", request, other)
	case LoseRequest:
		return request + " is lost"
	case LoseReply:
		return "the reply to " + request + " is lost"
	case CancelRequest:
		return "the caller gives up before " + request + " arrives"
	case CancelReply:
		return "the caller gives up before the reply to " + request + " arrives"
	case Kill:
		return fmt.Sprintf("%c is killed before %s arrives", client, request)
	default:
		return fmt.Sprintf("%s expires just before %s", d.Key, request)
	}
}

// Remark returns what a diagram says at a client's request that has got the action.
func (a Action) Remark(client int) string {
	return map[Action]string{
		Switch:        "the request is held",
		LoseRequest:   "the request is lost in a reset",
		LoseReply:     "the reply is lost in a reset",
		CancelRequest: "the caller gives up before the request arrives",
		CancelReply:   "the caller gives up before the reply arrives",
		Kill:          fmt.Sprintf("%c is killed", 'A'+client),
	}[a]
}
