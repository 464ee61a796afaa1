services:
  text: {image: busybox, healthcheck: {test: "curl -f http://localhost || exit 1", interval: 1m30s}}
  list: {image: busybox, healthcheck: {test: [CMD-SHELL, "true"], timeout: 250ms, retries: "5"}}
  none: {image: busybox, healthcheck: {test: [NONE]}}
  disabled: {image: busybox, healthcheck: {disable: true}}
  inherited: {image: busybox, healthcheck: {interval: 5s, start_interval: 1s}}
