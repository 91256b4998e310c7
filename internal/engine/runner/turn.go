package runner

import "context"

type turnKey struct{}

// WithTurn returns a context whose run calls await when its nodes and programs are ready. The operations begin when
// await returns, which it must do once its context ends. So a cluster can start while another run still works.
func WithTurn(ctx context.Context, await func(context.Context)) context.Context {
	return context.WithValue(ctx, turnKey{}, await)
}

func awaitTurn(ctx context.Context) {
	if await, ok := ctx.Value(turnKey{}).(func(context.Context)); ok {
		await(ctx)
	}
}
