# A seat that echoes its web chat, to see that everything works. Replace this file with your own company.
company:
  name: Acme

roles:
  - handle: support
    runner: {echo: {}}
    budget: {turns: {day: 500}}
    web: {origins: [https://www.shop.example]}
