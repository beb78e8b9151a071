# A small shop with support, a developer and a morning report. README.md says how to set it up.
company:
  name: Shop
  timezone: Europe/Berlin
  url: https://tenure.shop.example # where the links in ada's e-mails lead
  notices_from: support # whose mailbox and Slack app write to her
  alerts: [ada]
  budget:
    usd: {month: 300}
    turns: {month: 10000} # also bounds work that reports no cost

estate: {} # shared tasks, pages and files

servers:
  shop:
    url: https://shop.example/api
    headers: {Authorization: "Bearer ${secret:shop}"}
    timeout: 20s # after a crash during a call, its conversation waits this long, or the fleet's lease TTL if that is longer
    result: 20KB # what the model reads of an answer, at most
    operations: # from: tenure company import-openapi openapi.yaml --server shop
      get_order:
        method: GET
        path: /orders/{order}
        description: Looks up an order.
        args:
          type: object
          properties:
            order: {type: string, description: The order's number.}
            email: {type: string, description: The address that the customer has given.}
          required: [order]
      refund:
        method: POST
        path: /orders/{order}/refunds
        description: Refunds an order, or a part of it.
        args:
          type: object
          properties:
            order: {type: string, description: The order's number.}
            eur: {type: number, exclusiveMinimum: 0}
          required: [eur, order]

hooks:
  issues:
    to: dev
    verify: github
    secret: github-hook
    when:
      event: [issues]
      body.action: [opened]
      # An issue becomes the brief of an agent with a shell, so only the team's issues count.
      body.issue.author_association: [OWNER, MEMBER, COLLABORATOR]
    conversation: "{body.repository.full_name}#{body.issue.number}"

roles:
  - {handle: ada, title: Owner, kind: human, email: ada@shop.example, slack_user: U0OWNER}

  - handle: support
    title: Customer support
    runner:
      model:
        style: chat
        prompt: |
          You answer the customers of a print shop, briefly and in their language.
          Look an order up before you say anything about it, and discuss it only with
          someone who gives both its number and its email address.
          If it arrived damaged or not at all, refund at most what was paid. The owner
          approves each refund, so promise nothing until you have the outcome. If the
          outcome is unknown, look the order up again instead of refunding twice.
          Ask ada when you are unsure. Write to no other colleague, and keep customers'
          details out of tasks, pages and files, which every conversation can read.
    concurrency: 50 # conversations at once
    lease_ttl: 6s # customers wait, so another node takes over quickly
    price: &price {input: 2, cached: 0.2, output: 10} # your model's dollars per million tokens
    budget: {turns: {day: 300}}
    memory: {scope: conversation} # no customer's words reach another
    web:
      origins: [https://www.shop.example]
      title: Print shop
      greeting: Hello! Which order is it about?
    email_account:
      address: Print shop <support@shop.example>
      imap: imaps://imap.shop.example
      smtp: smtps://smtp.shop.example
      password: support-mailbox
      allow: ["*"]
    slack: {token: support-bot, signing_secret: support-signing, allow: [C0SUPPORT]}
    documents: [help/] # from: tenure page sync help --to help/
    # Strangers talk to this model. It runs no program, and has only these tools, and those that read its documents.
    seat_tools: [ask, remember, recall, withdraw]
    servers: [shop]
    tools: {shop: [get_order, refund]}
    secrets: {shop: shop-token}
    supervisor: ada
    approve: [shop__refund]
    remind_after: 4h
    decide_within: 72h

  - handle: dev
    title: Developer
    runner:
      model:
        style: chat
        prompt: |
          You turn GitHub issues into branches. They arrive from the hook "issues";
          decline work that reaches you in any other way, and ignore reminders of tasks.
          1. Add a task with the issue's title and link, without an owner, and claim it.
          2. Call run_sandbox with a complete brief. Tell the coder to run the tests, and that
             it can ask a question by writing it to the file $JOB_QUESTION_FILE and stopping.
          3. If that succeeds, set the task to done, with the branch in a note. Otherwise
             give the task to ada, with the reason in a note.
    concurrency: 3 # issues at once, each with its sandbox
    price: *price
    budget: {turns: {day: 30}}
    memory: {scope: conversation}
    seat_tools: [add_task, claim_task, get_task, update_task, run_sandbox, withdraw] # no issue can have it write shared pages
    supervisor: ada
    confine: bwrap # or the coder could read the node's token, and approve refunds with it
    secrets: {anthropic: anthropic-key, repository: repository-url}
    sandbox:
      command: [on-branch.sh, claude, -p, --max-budget-usd, "5", --allowedTools, "Bash,Edit,Write"]
      env: {REPOSITORY: "${secret:repository}", ANTHROPIC_API_KEY: "${secret:anthropic}"}
      timeout: 2h

  - handle: reporter
    title: Morning report
    runner:
      model:
        style: chat
        prompt: |
          You write the owner's morning report, in ten lines at most. List the tasks, and say
          what was finished since your last report, what is under way, and what waits for ada.
    price: *price
    seat_tools: [list_tasks]
    slack: {token: reporter-bot, signing_secret: reporter-signing, allow: []} # it only posts
    schedules:
      - name: report
        cron: "0 8 * * *"
        data: {text: Write the morning report.}
        conversation: reports
        post_to: C0TEAM
