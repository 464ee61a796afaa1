version: "3.8"
name: mine
services:
  changes:
    image: busybox
    label_file: labels
    external_links: [other]
    cgroup_parent: x
    credential_spec: {file: x}
    gpus: all
    isolation: default
    models: [llm]
    post_start: [{command: x}]
    pre_start: [{command: x}]
    pre_stop: [{command: x}]
    provider: {type: x}
    use_api_socket: true
  harmless:
    image: busybox
    build: .
    annotations: {a: b}
    attach: false
    develop: {watch: []}
    platform: linux/amd64
    blkio_config: {weight: 300}
    cpu_count: 1
    cpu_percent: 50
    cpu_rt_period: 10
    cpu_rt_runtime: 10
  built:
    build: .
  empty: {}
models:
  llm: {model: x}
