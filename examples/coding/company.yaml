# A labelled issue becomes a pull request. See docs/howto/pull-requests.md.
company: {name: Acme}
providers:
  anthropic: {key: anthropic-key}
roles:
  - handle: dev
    runner:
      sandbox: {}
      prompt: >-
        Run the tests before you finish. Do not push or rebase. If you cannot go on without an answer, write
        your whole question into the file that the variable JOB_QUESTION_FILE names, and stop.
    concurrency: 30
    network: none
    sandbox:
      command: [claude, -p, --allowedTools, "Bash,Edit,Write"]
      placement: any
      model_provider: anthropic
    repository: {url: "https://git.example/team/shop", api: gitea, token: forge, label: agent}
