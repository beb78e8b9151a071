company: {name: Acme}
servers:
  shop: {command: [sh, SHOP]}
roles:
  - handle: a
    servers: [shop]
    memory: {scope: conversation}
    runner:
      exec:
        - sh
        - -c
        - |
          read -r turn
          echo '{"type":"call","id":"1","tool":"shop__get_order","args":{"order":"A-17"}}'
          read -r result
          echo '{"type":"done","reply":"Sorry, I cannot look that up."}'
