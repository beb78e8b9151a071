# The node of compose.yaml. Its ports are not published, so visitors reach them only through Caddy.
data_dir: /var/lib/tenure/data
company:
  keep_applied: true # an edited company.yaml does not undo what people changed in the console
api:
  listen: 0.0.0.0:8420
  tokens: private/tokens
hooks:
  listen: 0.0.0.0:8430
web:
  proxies: [172.29.84.0/24] # Caddy's network; without this, all visitors share the limits of one address
secrets:
  dir: private/secrets
confine:
  hide: [/etc/tenure/private]
