version: "2"
run:
  build-tags: [freeze]
linters:
  default: none
  enable:
    - errcheck
    - errorlint
    - gocyclo
    - govet
    - ineffassign
    - misspell
    - nolintlint
    - revive
    - staticcheck
    - unconvert
    - unused
    - usestdlibvars
    - wastedassign
  settings:
    gocyclo:
      min-complexity: 45
    misspell:
      ignore-rules: [proces, exportfs]
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: context-as-argument
        - name: error-return
        - name: error-strings
        - name: exported
        - name: indent-error-flow
        - name: package-comments
        - name: receiver-naming
        - name: unexported-return
        - name: var-declaration
    staticcheck:
      checks: [all, -QF1001, -ST1000, -ST1003, -ST1016, -ST1020, -ST1021, -ST1022]
    errcheck:
      exclude-functions:
        - (io.Closer).Close
        - (net.Conn).Close
        - (*os.File).Close
        - fmt.Fprintf
        - fmt.Fprintln
        - fmt.Fprint
  exclusions:
    generated: strict
    rules:
      # An error may begin with a name.
      - path: ^agent/mailserver/stalwart/
        linters: [staticcheck]
        text: ST1005
      # A test that cannot close what it opened has nothing to do about it.
      - path: _test\.go
        linters: [errcheck]
        source: Close\(\)
      # Waiting for the end of something is not an unchecked error.
      - path: _test\.go
        linters: [errcheck]
        source: "^\\s*<-|; <-|\\.ended\\(\\)$"
