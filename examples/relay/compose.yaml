x-relay: &relay
  build: .
  command: --store 20GB --origin ${ORIGIN:-http://localhost} --url ${RELAY_URL:-ws://127.0.0.1:7700}
  restart: unless-stopped
  read_only: true
  tmpfs: /tmp
  ulimits:
    nofile: 65536
  depends_on:
    postgres:
      condition: service_healthy

x-secrets: &secrets
  HEARSAY_SEED: ${HEARSAY_SEED:?see README.md}
  HEARSAY_DATABASE: postgres://relay:${POSTGRES_PASSWORD:?see README.md}@postgres:5432/relay

services:
  relay-1:
    <<: *relay
    environment:
      <<: *secrets
      HEARSAY_INSTANCE_URL: ws://relay-1:7700

  relay-2:
    <<: *relay
    environment:
      <<: *secrets
      HEARSAY_INSTANCE_URL: ws://relay-2:7700

  nginx:
    image: nginx:stable
    restart: unless-stopped
    ports: ['127.0.0.1:7700:7700']
    volumes: ['./nginx.conf:/etc/nginx/nginx.conf:ro']
    depends_on: [relay-1, relay-2]

  postgres:
    image: postgres:15
    restart: unless-stopped
    environment:
      POSTGRES_USER: relay
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:?see README.md}
    volumes: ['database:/var/lib/postgresql/data']
    healthcheck:
      test: pg_isready -h 127.0.0.1 -U relay
      interval: 2s
      retries: 30

volumes:
  database:
