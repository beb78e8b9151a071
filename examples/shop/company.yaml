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

providers:
  anthropic: {key: anthropic-key} # for dev's coder

servers:
  shop:
    url: https://shop.example/api
    headers: {Authorization: "Bearer ${secret:shop}"}
    timeout: 20s # after a crash during a call, its conversation waits this long, or the fleet's lease TTL if that is longer
    result: 20KB # what the model reads of an answer, at most
    operations: # from: tenure company import-openapi openapi.yaml --server shop
      list_orders:
        method: GET
        path: /customers/{customer}/orders
        description: Lists the orders of a customer who is signed in.
        args:
          type: object
          properties:
            customer: {type: string}
          required: [customer]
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
  - {handle: ada, title: Owner, kind: human, email: ada@shop.example, slack_user: U0OWNER, access: operate}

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
    prompt_editors: [ada] # she can rehearse and change this prompt in the console
    concurrency: 50 # conversations at once
    lease_ttl: 6s # customers wait, so a planned move waits at most this long for a turn
    price: &price {input: 2, cached: 0.2, output: 10} # your model's dollars per million tokens
    budget: {turns: {day: 300}}
    allowance: {jobs: 5} # how many approvals, questions and escalations of one customer or IP address can wait for ada
    memory: {scope: conversation} # anybody can forge the sender of an e-mail

    # How customers reach it.
    web:
      origins: [https://www.shop.example]
      title: Print shop
      greeting: Hello! Which order is it about?
      secret: shop-sign-in # with which the website signs its customers in
    email_account:
      address: Print shop <support@shop.example>
      imap: imaps://imap.shop.example
      smtp: smtps://smtp.shop.example
      password: support-mailbox
      allow: ["*"]
      forms: [website@shop.example] # the contact form, whose messages are answered to the customer
      sent: Sent # keeps a copy of each reply; leave it out for Gmail and Microsoft 365
    slack: {token: support-bot, signing_secret: support-signing, allow: [C0SUPPORT]}
    texts:
      escalated: {en: Our owner Ada will answer you here., de: Unsere Inhaberin Ada antwortet Ihnen hier.}

    # What it may do. Strangers talk to this model, so it runs no program and has few tools.
    documents: [help/] # from: tenure page sync help --to help/
    seat_tools: [ask, remember, recall, withdraw]
    servers: [shop]
    tools: {shop: [list_orders, get_order, refund]}
    secrets: {shop: shop-token}
    bind: {shop__list_orders: {customer: requester.user}} # the node fills in the signed-in customer, not the model
    rules: # these refunds are refused, and ada is not asked
      - {tool: shop__refund, when: args.eur > 250, then: deny, reason: Refunds over 250 euros need a phone call.}
      - tool: shop__refund
        total: {of: args.eur, per: seat, day: 500}
        then: deny
        reason: We cannot refund more today. Ask the customer to write again tomorrow.

    # When ada comes in.
    supervisor: ada
    approve: [shop__refund]
    approval_titles: {shop__refund: "Refund {eur} euros for order {order}"}
    remind_after: 4h
    decide_within: 72h
    escalate_to: ada # the agent, or a button in the chat, can hand her a conversation
    escalate_within: 24h # if she has not replied by then, the agent takes it back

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
    price: {input: 3, cached: 0.3, output: 15} # of the coder's model
    budget: {turns: {day: 30}, usd: {month: 100}}
    memory: {scope: conversation}
    seat_tools: [add_task, claim_task, get_task, update_task, run_sandbox, withdraw] # no issue can have it write shared pages
    supervisor: ada
    network: [github.com, registry.npmjs.org] # the repository, and what the tests download
    secrets: {repository: repository-url}
    sandbox:
      command: [on-branch.sh, claude, -p, --model, claude-sonnet-4-6, --max-budget-usd, "5", --allowedTools, "Bash,Edit,Write"]
      env: {REPOSITORY: "${secret:repository}"}
      model_provider: anthropic # the node attaches the key, and counts the tokens at the role's price
      models: [claude-sonnet-4-6] # the coder cannot use a more expensive model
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
