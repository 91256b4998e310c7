//go:build !series

package scope

const series = false
