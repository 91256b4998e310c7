package zookeeper

import (
	"embed"
	"errors"
	"regexp"

	"github.com/faultline-dev/faultline/clients"
	"github.com/faultline-dev/faultline/internal/base/release"
)

//go:embed image
var files embed.FS

// debianVersion is the version of Debian's package.
const debianVersion = "3.8.0"

// image returns the image with ZooKeeper and a Java runtime.
func image() clients.Image {
	return clients.Image{
		Name: "zookeeper", Versions: []string{"3.10.0", "3.9.6", "3.9.3", "3.9.1", debianVersion, "3.5.10"},
		Files: files, Maven: artifacts, Official: "zookeeper:3.9",
		Copy: map[string]string{"start": "usr/local/bin/faultline-zookeeper"},
		Binary: &clients.Binary{
			Name: "zookeeper", Example: "zookeeper-server/target/zookeeper-VERSION.jar",
			Class: "org/apache/zookeeper/server/quorum/QuorumPeerMain.class", Companion: "zookeeper-jute",
			Finish: "busybox rm -f /opt/classes.jsa && sh /opt/archive", // the old archive has the release's classes
		},
	}
}

// artifacts returns ZooKeeper's Maven artifact, plus the runtime dependencies that Maven does not
// pull in automatically. Without logback, the servers would log nothing.
func artifacts(version string) ([]string, error) {
	if version == debianVersion {
		return nil, nil
	}
	if !regexp.MustCompile(`^3\.(5\.([5-9]|\d\d)|([6-9]|\d\d)\.\d+)$`).MatchString(version) {
		return nil, errors.New("expected 3.5.5 (the first stable release of 3.5) or newer")
	}
	all := []string{
		"org.apache.zookeeper:zookeeper:" + version, "io.dropwizard.metrics:metrics-core:4.1.12.1", "org.xerial.snappy:snappy-java:1.1.10.5",
		"org.slf4j:slf4j-api:2.0.13", "ch.qos.logback:logback-core:1.3.15", "ch.qos.logback:logback-classic:1.3.15",
	}
	if !release.Before(version, "3.10") { // Maven then leaves out Netty, which the distribution has, and which a zoo.cfg can select
		all = append(all, "io.netty:netty-handler:4.1.138.Final", "io.netty:netty-transport-classes-epoll:4.1.138.Final")
	}
	return all, nil
}
