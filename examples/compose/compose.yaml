# One node behind Caddy, which gets its TLS certificate. docs/howto/containers.md says how to set it up.
name: tenure

services:
  tenure:
    image: tenure # docker build -f Containerfile -t tenure .
    working_dir: /etc/tenure # where the node and its health check find node.yaml
    environment:
      TENURE_TOKEN_FILE: /etc/tenure/private/admin.token # for: docker compose exec tenure tenure …
    volumes:
      - .:/etc/tenure:ro
      - data:/var/lib/tenure
    read_only: true
    tmpfs: [/tmp]
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    stop_grace_period: 8m # a node waits for its running turns
    restart: unless-stopped

  caddy:
    image: docker.io/library/caddy:2
    environment:
      TENURE_HOST: ${TENURE_HOST:?write your host name into .env, such as TENURE_HOST=tenure.shop.example}
    ports: ["80:80", "443:443"]
    volumes:
      - ./Caddyfile:/etc/caddy/Caddyfile:ro
      - certificates:/data
    restart: unless-stopped

networks:
  default:
    ipam:
      config:
        - subnet: 172.29.84.0/24 # web.proxies in node.yaml names it too

volumes:
  data:
  certificates:
