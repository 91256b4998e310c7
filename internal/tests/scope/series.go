//go:build series

package scope

const series = true
