package zookeeper

import "testing"

// metadataOf encodes a znode's metadata. The zxids and times all have the value `moment`.
func metadataOf(r record, moment int64, version int32, owner int64) record {
	r = r.int64(moment).int64(moment).int64(moment).int64(moment)
	return r.int32(version).int32(0).int32(0).int64(owner).int32(1).int32(0).int64(moment)
}

func TestRepliesOfTwoTreesDifferOnlyInWhatTheRequestsDecide(t *testing.T) {
	describe := func(root string, moment int64, version int32, session int64) string {
		r := record(nil).int32(opCreate2).flag(false).int32(0).text(root + "/a")
		r = metadataOf(r, moment, version, session).int32(-1).flag(true).int32(-1)
		d := describer{fields: &fields{rest: r}, root: root, session: session}
		return d.reply(opMulti, 0)
	}
	const want = "[/a dataVersion=3 cversion=0 aclVersion=0 dataLength=1 numChildren=0 ephemeral]"
	if first, second := describe("/one", 5, 3, 70), describe("/another", 9, 3, 71); first != want || second != want {
		t.Errorf("got %q and %q, want %q", first, second, want)
	}
	if describe("/one", 5, 4, 70) == want {
		t.Error("the version is not compared")
	}
}

func TestAMultiInAnEndedSessionIsNotCompared(t *testing.T) {
	r := record(nil).int32(opError).flag(false).int32(codeExpired).int32(codeExpired).int32(-1).flag(true).int32(-1)
	d := describer{fields: &fields{rest: r}}
	if text := d.reply(opMulti, 0); d.ended == nil {
		t.Errorf("%s does not end the session", text)
	}
}

func TestComparedRequestsDoNotDependOnTiming(t *testing.T) {
	container := call{op: opCreateContainer, mode: modeContainer}
	calls := []call{container, {op: opMulti, parts: []call{container}}, {op: opCloseSession}, {op: opSetACL}}
	got := predictable(calls)
	if got[0].op != opCreate2 || got[0].mode != 0 || got[1].parts[0].op != opCreate2 || got[2].op != opGetACL {
		t.Errorf("got %+v", got)
	}
	if calls[1].parts[0].op != opCreateContainer {
		t.Error("the original requests have changed")
	}
}
