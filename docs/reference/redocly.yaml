# How `make docs` validates docs/openapi.yaml.
extends: [recommended-strict]
telemetry: 'off'
rules:
  operation-2xx-response: 'off' # A WebSocket opens with 101.
