# The node of compose.yaml. Its ports are not published, so visitors reach them only through Caddy.
data_dir: /var/lib/tenure/data
api:
  listen: 0.0.0.0:8420
  tokens: private/tokens
hooks:
  listen: 0.0.0.0:8430
web:
  proxies: [172.29.84.0/24] # Caddy's network: it does TLS, and says where each visitor comes from
secrets:
  dir: private/secrets
confine:
  hide: [/etc/tenure/private]
