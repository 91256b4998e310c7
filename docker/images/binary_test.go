package images

import "testing"

func TestTheKeyOfABinaryFollowsItsContentsAndItsBase(t *testing.T) {
	key := func(base, content string) string {
		return layerKey(base, map[string][]byte{"/server": []byte(content), "/library": nil})
	}
	if first := key("a", "1"); first != key("a", "1") || first == key("a", "2") || first == key("b", "1") {
		t.Error("a changed build would use an old image, or an unchanged one a new image")
	}
}
