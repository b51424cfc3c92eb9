version: v2
modules:
  - path: proto
lint:
  use:
    - STANDARD
    - COMMENT_ENUM
    - COMMENT_MESSAGE
    - COMMENT_RPC
    - COMMENT_SERVICE
breaking:
  use: [FILE]
  ignore_only:
    # A key of the agent's config becomes `optional` when its default becomes true. Files stay valid.
    FIELD_SAME_CARDINALITY: [proto/roster/file/v1/agent.proto]
