# GoReleaser publishes a release. `make dist` builds its files, so that anybody can reproduce them
# with Go alone.
version: 2
project_name: faultline
dist: bin/goreleaser
before:
  hooks: [make dist]
builds:
  - skip: true
checksum:
  disable: true # dist contains the checksums
changelog:
  use: github-native
release:
  github: {owner: faultline-dev, name: faultline}
  prerelease: auto
  extra_files:
    - glob: dist/*
