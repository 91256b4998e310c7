# The files of a release. Run GoReleaser through `make dist` or `make publish`, which set the variables below, and put
# the man pages, completions and licences into bin/release. The same commit and Go version give identical files.
version: 2
project_name: faultline
dist: bin/goreleaser

builds:
  # The archives for macOS and the image need the binary for Linux too.
  - &linux
    id: linux-amd64
    targets: [linux_amd64]
    skip: '{{ not (contains .Env.PLATFORMS "/amd64") }}'
    main: ./cmd/faultline
    env: [CGO_ENABLED=0]
    flags: [-trimpath, -buildvcs=false]
    ldflags: ["{{ .Env.RELEASE_LDFLAGS }}"]
    mod_timestamp: "{{ .Env.SOURCE_DATE_EPOCH }}" # archives ignore the mtime of builds_info
    hooks:
      post:
        - 'cp "{{ .Path }}" bin/release/faultline-{{ .Os }}-{{ .Arch }}'
        - 'clients/helpers/package.sh bin/release/packages {{ .Os }}/{{ .Arch }} "{{ .Path }}" wheel npm'
  - <<: *linux
    id: linux-arm64
    targets: [linux_arm64]
    skip: '{{ not (contains .Env.PLATFORMS "/arm64") }}'
  - <<: *linux
    id: darwin-amd64
    targets: [darwin_amd64]
    skip: '{{ not (contains .Env.PLATFORMS "darwin/amd64") }}'
  - <<: *linux
    id: darwin-arm64
    targets: [darwin_arm64]
    skip: '{{ not (contains .Env.PLATFORMS "darwin/arm64") }}'

archives:
  - &archive
    id: linux
    ids: [linux-amd64, linux-arm64]
    name_template: "faultline_{{ .Env.VERSION }}_{{ .Os }}_{{ .Arch }}"
    wrap_in_directory: true
    builds_info: &program {owner: root, group: root, mode: 0755, mtime: "{{ .Env.COMMIT_DATE }}"}
    files:
      - &documents
        src: "{LICENSE,NOTICE,README.md,CHANGELOG.md}"
        info: &text {owner: root, group: root, mode: 0644, mtime: "{{ .Env.COMMIT_DATE }}"}
      - &man {src: bin/release/man, dst: man, info: *text}
      - &completions {src: bin/release/completions, dst: completions, info: *text}
      - &licenses {src: bin/release/licenses, dst: licenses, info: *text}
  - <<: *archive
    id: darwin
    ids: [darwin-amd64, darwin-arm64]
    files:
      - *documents
      - *man
      - *completions
      - *licenses
      - {src: "bin/release/faultline-linux-{{ .Arch }}", strip_parent: true, info: *program}

# These commands run in bin/goreleaser.
sboms:
  - id: modules
    artifacts: binary
    documents: ["faultline_{{ .Env.VERSION }}_{{ .Os }}_{{ .Arch }}.cdx.json"]
    cmd: "cyclonedx-gomod"
    args: [bin, -json, -std, -licenses, -assert-licenses, -noserial, -notimestamp,
           -version, "{{ .Env.VERSION }}", -output, $document, $artifact]
    env: ["GOMODCACHE={{ .Env.GOMODCACHE }}", "GOPROXY={{ .Env.GOPROXY }}"]
  # The image is no SBOM. But only this step runs a command between the builds and the checksums.
  - id: image
    artifacts: any
    documents: ["faultline_{{ .Env.VERSION }}_image.tar"]
    cmd: ../release/image
    args: [-version, "{{ .Env.VERSION }}", -date, "{{ .Env.SOURCE_DATE_EPOCH }}", -binaries, ../release, -o, $document]

checksum:
  name_template: SHA256SUMS
  extra_files: &packages [{glob: "./bin/release/packages/*"}]
changelog:
  use: github-native
release:
  github: {owner: faultline-dev, name: faultline}
  prerelease: auto
  extra_files: *packages
