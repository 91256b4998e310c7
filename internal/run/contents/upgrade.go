package contents

import "maps"

// likeRecorded returns the digests of c in the form of recorded ones. Releases up to 0.9.0 stored a fast digest of each
// file's content, and none of all files.
func (c Contents) likeRecorded(recorded Digests) Digests {
	if _, isCurrent := recorded[allFiles]; isCurrent {
		return c.Digests
	}
	older := maps.Clone(c.Digests)
	maps.Copy(older, c.files)
	delete(older, allFiles)
	return older
}
