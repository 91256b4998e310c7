// Package helpers contains the files through which a program in Python, Java, Go or Node.js speaks the client
// protocol. Each works as a copy beside the program, and package.sh builds the packages around them.
package helpers

import "embed"

//go:embed python/faultline/_client.py java/Faultline.java go/faultline/faultline.go node/faultline.mjs
var files embed.FS

// Source returns the helper for python, java, go or node.
func Source(language string) ([]byte, error) {
	paths := map[string]string{
		"python": "python/faultline/_client.py",
		"java":   "java/Faultline.java",
		"go":     "go/faultline/faultline.go",
		"node":   "node/faultline.mjs",
	}
	return files.ReadFile(paths[language])
}
