package syntax

// Slots is the size of the direct-mapped caches of recently read strings and integers.
const Slots = 256

// SlotOf hashes s to a cache slot. For example, the keys k0 to k99 all get different slots.
func SlotOf[S string | []byte](s S) int {
	n := len(s)
	if n < 2 {
		return n
	}
	return (n*100 + int(s[n-2])*10 + int(s[n-1])) % Slots
}
