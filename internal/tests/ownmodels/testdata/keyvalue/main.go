// Command keyvalue is the model of Porcupine's key-value logs.
package main

import "github.com/faultline-dev/faultline/clients/helpers/go/faultline"

func step(text string, op faultline.Op) (string, any) {
	value := op.Argument.String()
	switch op.F {
	case "put":
		return value, value
	case "append":
		return text + value, value
	}
	return text, text
}

func main() {
	faultline.Serve(faultline.Workload[string]{ByKey: true, Reads: []string{"get"}, Step: step})
}
