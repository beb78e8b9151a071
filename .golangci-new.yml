# Rules of readability that hold for new lines only. .golangci.yml has those for all code.
# These linters read syntax and need no types, which keeps a second run cheap. The rules for
# which there is no linter are in test/archtest/readable*_test.go.
version: "2"

run:
  modules-download-mode: readonly

linters:
  default: none
  enable:
    - nestif
    - nlreturn

  settings:
    nestif:
      min-complexity: 8

    nlreturn:
      # A return after more lines than this is a step of its own, and follows a blank line.
      block-size: 12

  exclusions:
    generated: strict

issues:
  # Lines are new if they were added or changed after this commit. archtest reads it from here.
  new-from-rev: bac52d8441e4a1a437ce32df68874e3462c144f3
  max-issues-per-linter: 0
  max-same-issues: 0
