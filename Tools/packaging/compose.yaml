# Magpie on one node, at http://localhost:8080. docs/operate/containers.md explains it.
#
#   docker load --input magpie-*.oci.tar
#   docker compose up --wait
#   docker compose exec magpie magpie admin user add ada
#   docker compose exec magpie magpie admin user make-admin ada
name: magpie

services:
  magpie:
    image: localhost/magpie:VERSION
    pull_policy: never
    restart: unless-stopped
    stop_grace_period: 60s
    read_only: true
    cap_drop: [ALL]
    security_opt: [no-new-privileges]
    # Podman ignores the image's own health check.
    healthcheck:
      test: [CMD, /usr/bin/magpie, health]
      interval: 15s
      timeout: 10s
      start_period: 5m
    ports: ["127.0.0.1:8080:8080", "127.0.0.1:8080:8080/udp"]
    # A large import sorts its messages in /tmp.
    volumes: ["data:/var/lib/magpie", "backups:/var/backups/magpie", "tmp:/tmp"]
    environment:
      MAGPIE_PUBLIC_URL: http://localhost:8080
      MAGPIE_REGISTRATION: invite
      MAGPIE_BACKUPS: /var/backups/magpie

volumes:
  data:
  backups:
  tmp:
