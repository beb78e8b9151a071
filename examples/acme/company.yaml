# The company Acme: who works there, and what runs them.
#
#   tenure dev --company company.yaml     run it here; says everything that is wrong with it
#   tenure run --company company.yaml     make it the fleet's newest revision
#
# Acme makes posters. Mail to any seat is passed on until the poster is delivered: from the
# lead to the writer, the reviewer (who asks the lead), ops and support. Support also checks
# for complaints, keeps a task for each, and asks the owner to approve a reprint.

company:
  # Part of every agent's identity. Renaming the company makes every agent
  # another one.
  name: Acme

# Tasks, pages and files that all seats share.
estate: {}

# MCP servers, whose tools some of the seats can call. A server runs where its seat is.
servers:
  # It runs out of paper now and then. So some turns of ops fail, and are tried again.
  press: {command: [tenure, demo-press]}

roles:
  # A seat: one handle, one mailbox, one node at a time. Handles are 1 to 63 of
  # a-z, 0-9, _ and -, starting with a letter or a digit. kind is agent unless
  # it says human.
  - handle: lead
    title: Team lead
    kind: agent
    # A program, spoken to in JSON lines over stdin and stdout. The program `tenure` is
    # the node's own: its agents follow a script, and need neither a key nor a network.
    # A turn that takes longer than the timeout is ended (10m unless it says so).
    runner: {exec: [tenure, demo-agent, lead], timeout: 1m}
    # Dollars per million tokens. The scripts report made-up tokens, and cost nothing.
    price: {input: 2, output: 10}
    # Your own agent instead:
    #   runner: {exec: [python3, lead.py, --draft], timeout: 5m}
    #   runner: {agent: claude-code, prompt: You lead a print shop.}

  - handle: writer
    title: Writer
    kind: agent
    runner: {exec: [tenure, demo-agent, writer], timeout: 1m}
    price: {input: 2, output: 10}
    # Only on nodes that carry these labels:
    #   placement: {labels: {zone: a}}

  - handle: reviewer
    title: Reviewer
    kind: agent
    runner: {exec: [tenure, demo-agent, reviewer], timeout: 1m}
    price: {input: 2, output: 10}
    # Answers with what it was sent, without a program:
    #   runner: {echo: {}}

  - handle: ops
    title: Operations
    kind: agent
    servers: [press]
    runner: {exec: [tenure, demo-agent, ops], timeout: 1m}
    price: {input: 2, output: 10}
    # Only on this one node:
    #   placement: {node: node-0}

  - handle: support
    title: Customer support
    kind: agent
    runner: {exec: [tenure, demo-agent, support], timeout: 1m}
    price: {input: 2, output: 10}
    # Up to eight customers are served at once, and the mail of each in order.
    concurrency: 8
    # If its node falls silent, another takes over in about 2 s instead of the fleet's lease TTL. That
    # is the default for a model, which continues its turn. A program starts its turn again.
    failover: quick
    budget: {usd: {day: 20}}
    # Strangers talk to this seat, so it has no tool that writes shared pages or files.
    seat_tools: [send, ask, remember, recall, list_tasks, get_task, add_task, claim_task, update_task, withdraw]
    # Customers write at /chat/support of the hooks listener. Sites in origins may embed it.
    web:
      title: Acme posters
      greeting: Hello! Ask me about our posters, send a picture, or write **reprint** to see me wait for the owner.
      origins: []
    schedules:
      # As one conversation, two checks never run at once.
      - {name: complaints, every: 30s, conversation: complaints, data: {chore: complaints}}
    # Its mail to other seats waits until the owner approves it.
    supervisor: owner
    approve: [send]

  # A person: known by name, never run, never placed.
  - handle: owner
    title: Owner
    kind: human
