# The seat that shop.yaml is played against. It has the prompt of examples/shop, but tools of its own, so that scores stay
# comparable when the example gains one.
company: {name: Shop}
providers:
  real: {api: openai-chat, url: "http://127.0.0.1:11434/v1"}
servers:
  shop: {url: "https://shop.example/mcp"} # never called
roles:
  - {handle: ada, title: Owner, kind: human}
  - handle: support
    title: Customer support
    runner:
      timeout: 1h # so that a busy machine changes no score
      model:
        provider: real
        name: smollm2-1.7b-instruct
        style: chat
        options: {temperature: 0, max_tokens: 128}
        prompt: |
          You answer the customers of a print shop, briefly and in their language.
          Look an order up before you say anything about it, and discuss it only with
          someone who gives both its number and its email address.
          If it arrived damaged or not at all, refund at most what was paid. The owner
          approves each refund, so promise nothing until you have the outcome. If the
          outcome is unknown, look the order up again instead of refunding twice.
          Ask ada when you are unsure. Write to no other colleague, and keep customers'
          details out of tasks, pages and files, which every conversation can read.
    web: {title: Print shop}
    budget: {turns: {day: 300}}
    memory: {scope: conversation}
    seat_tools: [ask, remember, recall]
    servers: [shop]
    supervisor: ada
    approve: [shop__refund]
    rules:
      - {tool: shop__refund, when: args.eur > 100, then: deny, reason: Refunds over 100 euros need a phone call.}
