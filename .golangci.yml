# House rules that a linter can see. The order of the folders and the table of
# libraries are in test/archtest; depguard here repeats the two rules that cost
# most when broken, so that an editor shows them while typing.
version: "2"

run:
  modules-download-mode: readonly

linters:
  default: none
  enable:
    - contextcheck
    - depguard
    - errcheck
    - errorlint
    - exhaustive
    - forbidigo
    - gochecksumtype
    - govet
    - noctx
    - nolintlint
    - revive
    - sloglint
    - staticcheck
    - unconvert
    - unused
    - usetesting

  settings:
    depguard:
      rules:
        nats-only-in-broker:
          list-mode: lax
          # The packages below internal/broker go through it too, except the server, the bus and the test helper.
          files: ["!**/internal/broker/*.go", "!**/internal/broker/{server,bus,natstest}/*.go", "!**/test/bench/**", "!$test"]
          deny:
            - pkg: github.com/nats-io
              desc: "only internal/broker speaks NATS; take a small interface of your own and let internal/broker satisfy it"
            - pkg: github.com/ThreeDotsLabs/watermill
              desc: "only internal/broker knows watermill; its reordering and lost acks must not leak"
        badger-only-in-badgerstore:
          list-mode: lax
          files: ["!**/badgerstore/**", "!$test"]
          deny:
            - pkg: github.com/dgraph-io
              desc: "only badgerstore/ knows Badger; readers go through the interfaces of projections/"

    errcheck:
      # Text for people: where it cannot be written, nothing can be said either.
      exclude-functions: [fmt.Fprint, fmt.Fprintf, fmt.Fprintln]

    exhaustive:
      # A default that panics or refuses is an answer for every value.
      default-signifies-exhaustive: true

    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^time\.Sleep$
          msg: "nobody can cancel a sleep: wait on an event, or on a timer beside ctx.Done()"
        - pattern: ^fmt\.Print(|f|ln)$
          msg: "stdout is data and belongs to cmd/; log with slog or return the text"
        - pattern: ^(print|println)$
          msg: "left from debugging"

    gochecksumtype:
      default-signifies-exhaustive: true

    nolintlint:
      require-explanation: true
      require-specific: true

    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: dot-imports
        - name: error-naming
        - name: error-return
        - name: errorf
        - name: exported
          arguments: ["disableStutteringCheck"]
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
        - name: unexported-return
        - name: unreachable-code
        - name: var-declaration

    sloglint:
      # The message is a stable name that people grep for and goldens hold.
      msg-style: ""
      static-msg: true
      no-mixed-args: true
      key-naming-case: snake

    staticcheck:
      checks: ["all", "-ST1000", "-ST1020", "-ST1021", "-ST1022"] # docs: revive says it once

    usetesting:
      os-setenv: true
      os-temp-dir: true

  exclusions:
    # Recognises "Code generated … DO NOT EDIT." to the letter.
    generated: strict
    rules:
      - path: ^(cmd|internal/node/fleettest)/
        linters: [forbidigo]
        text: fmt\.Print
      # test/archtest judges sleeps in tests: it can tell one inside a synctest
      # bubble, which only moves fake time, from one on the real clock.
      - path: _test\.go$
        linters: [forbidigo]
        text: time\.Sleep
      # "ErrBusy: what it means" is as good a form as "ErrBusy means …".
      - linters: [revive]
        text: comment on exported .* should be of the form
      # A deferred Close has nobody to tell; what was written is synced or
      # closed, and checked, before.
      - linters: [errcheck]
        source: ^\s*defer\s
      - path: _test\.go$
        linters: [errcheck, noctx, contextcheck]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
