# The JSON gateway and its OpenAPI description: the public services only. What
# agents and members say to each other is never on HTTP.
version: v2
inputs:
  - directory: proto
    paths: [proto/roster/v1]
    exclude_paths: [proto/roster/v1/agent.proto, proto/roster/v1/certificate.proto]
plugins:
  - local: [go, tool, -modfile=tools.mod, protoc-gen-grpc-gateway]
    out: server/http/gateway
    opt: [module=roster/proto/roster/v1, standalone=true, generate_unbound_methods=true, warn_on_unbound_methods=false]
  - local: [go, run, ./server/http/protoc-gen-openapi]
    out: server/http
    strategy: all
