# The archives of `make release`, which passes VERSION. Paths are relative to the repository.
version: 2
project_name: maelraft

builds:
  - goos: [linux, darwin]
    goarch: [amd64, arm64]
    env: [CGO_ENABLED=0]
    flags: [-trimpath]
    ldflags: ["-s -w -X maelraft/internal/base/version.stamp={{ .Version }}"]
    mod_timestamp: "{{ .CommitTimestamp }}"

archives:
  - formats: [tar.gz]
    name_template: "{{ .ProjectName }}_{{ .Version }}_{{ .Os }}_{{ .Arch }}"
    wrap_in_directory: true
    files:
      - LICENSE
      - README.md
      - docs
      - results
      - scripts/grafana.json
      - scripts/prometheus-rules.yml
      - scripts/deploy/Dockerfile
      - scripts/deploy/kubernetes*.yaml
      - scripts/deploy/maelraft.env
      - scripts/deploy/maelraft.service

checksum:
  name_template: checksums.txt

# A snapshot needs neither a tag nor a remote, and publishes nothing.
snapshot:
  version_template: "{{ .Env.VERSION }}"
