package etcd

import (
	"errors"
	"fmt"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/faultline-dev/faultline/history"
)

// classify marks an error with history.Definite if the operation certainly had no effect, and with
// history.SessionLost if the connection is lost. sent is false only if the request never left the
// client.
func classify(err error, sent bool) error {
	var own rpctypes.EtcdError
	known := errors.As(rpctypes.Error(err), &own) // true if etcd's server returned the error, not the driver
	code := status.Code(errorWithStatus(err))
	if known {
		code = own.Code()
	}
	wrapped := fmt.Errorf("etcd: %w", err)
	if !sent || !known && code == codes.Unavailable {
		wrapped = history.SessionLost(wrapped)
	}
	if !sent || known && refused(own) || !known && code == codes.Unimplemented {
		wrapped = history.Definite(wrapped)
	}
	return wrapped
}

// refused reports whether the server rejected a request before it had any effect. ErrGRPCNoSpace is
// deliberately not listed, because etcd may apply the write anyway.
func refused(e rpctypes.EtcdError) bool {
	for _, r := range []error{rpctypes.ErrGRPCNoLeader, rpctypes.ErrGRPCRequestTooManyRequests, rpctypes.ErrGRPCNotSupportedForLearner, rpctypes.ErrGRPCNotCapable} {
		var own rpctypes.EtcdError
		if errors.As(rpctypes.Error(r), &own) && own.Error() == e.Error() {
			return true
		}
	}
	return e.Code() == codes.InvalidArgument
}

// errorWithStatus returns the first error in err's chain that has a gRPC status. If there is none,
// it returns err itself.
func errorWithStatus(err error) error {
	for e := err; e != nil; e = errors.Unwrap(e) {
		if _, ok := e.(interface{ GRPCStatus() *status.Status }); ok {
			return e
		}
	}
	return err
}
