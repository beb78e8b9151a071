# A team's three repositories. See docs/howto/team.md.
company:
  name: Acme
  timezone: Europe/Berlin
  url: https://tenure.example
  budget: {usd: {day: 100, month: 1500}}
providers:
  anthropic: {key: anthropic-key}
roles:
  - &coder
    handle: api # Go
    runner:
      sandbox: {}
      prompt: >-
        Run the tests before you finish, and end with a short summary of your change. Do not push or rebase.
        If you cannot go on without an answer, write your whole question into the file that the variable
        JOB_QUESTION_FILE names, and stop.
    concurrency: 4
    network: [packages.example]
    price: {input: 3, cached: 0.3, output: 15}
    budget: {usd: {day: 50}}
    sandbox: &sandbox
      command: [claude, -p, --allowedTools, "Bash,Edit,Write"]
      setup: [go, mod, download]
      cache: 20GB
      timeout: 2h
      placement: any
      model_provider: anthropic
      models: [claude-sonnet-4-6]
      env:
        GOPROXY: https://packages.example/go
        npm_config_registry: https://packages.example/npm/
        PIP_INDEX_URL: https://packages.example/python/simple
    repository: &repository
      url: https://git.example/team/api
      api: gitea
      token: forge
      label: agent
      mention: true
      status: true

  - <<: *coder
    handle: web # Node.js
    sandbox:
      <<: *sandbox
      setup: [npm, ci]
    repository:
      <<: *repository
      url: https://git.example/team/web
      base: develop
      propose: true
    schedules:
      - name: nightly
        cron: "0 3 * * mon-fri"
        data: {text: Update the dependencies that have a patch release.}

  - <<: *coder
    handle: reports # Python
    sandbox:
      <<: *sandbox
      setup: [sh, -c, "python3 -m venv .venv && .venv/bin/pip install -r requirements.txt"]
    repository:
      <<: *repository
      url: https://git.example/team/reports
