package wire

import (
	"encoding/binary"
	"strings"

	"golang.org/x/net/http2"
)

// detect chooses a parser by the first bytes of a connection. It returns nil if it needs more of them.
func detect(from Side, b []byte) parser {
	const enough = 8
	start := string(b[:min(len(b), enough)])
	preface := strings.HasPrefix(http2.ClientPreface, start)
	smallLength := start == "\x00" || strings.HasPrefix(start, "\x00\x00")
	// Some clients of etcd's JSON gateway first ask for the version, from which they learn the prefix of its paths.
	gateway := from == Client && (strings.HasPrefix("POST /v3", start) || strings.HasPrefix("GET /ver", start))
	switch {
	case from == Client && (b[0] == '*' || inlineStart.Match(b)):
		return &redis{}
	case !preface && !smallLength && !gateway:
		return &turns{}
	case len(b) < enough:
		return nil
	}
	length, version := binary.BigEndian.Uint32(b), binary.BigEndian.Uint32(b[4:])
	switch {
	case gateway:
		return &etcdHTTP{}
	case from == Client && preface:
		return newGRPC()
	case from == Server && http2.FrameType(b[3]) == http2.FrameSettings && version == 0:
		return newGRPC() // its servers need not wait for the client
	case from == Client && version == 0 && length <= maxConnectRequest:
		return &zookeeper{waiting: map[int32]int32{}}
	case from == Client && (version>>16 == pgMajorVersion || version>>16 == pgSpecialVersion):
		return newPostgres()
	}
	return &turns{}
}
