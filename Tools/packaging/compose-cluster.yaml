# Magpie on three nodes, at http://localhost:8081, 8082 and 8083. docs/operate/containers.md explains it.
#
#   docker load --input magpie-*.oci.tar
#   docker compose -f compose-cluster.yaml up --wait
#   docker compose -f compose-cluster.yaml exec node1 magpie admin user add ada
#   docker compose -f compose-cluster.yaml exec node1 magpie admin user make-admin ada
#
# The nodes talk to each other without TLS. Never publish port 9080, and add no other container to
# this network: whoever reaches that port can act as a node.
name: magpie-cluster

x-node: &node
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

x-settings: &settings
  MAGPIE_REGISTRATION: invite

services:
  node1:
    <<: *node
    ports: ["127.0.0.1:8081:8080", "127.0.0.1:8081:8080/udp"]
    volumes: ["node1:/var/lib/magpie", "tmp:/tmp"]
    environment:
      <<: *settings
      MAGPIE_PUBLIC_URL: http://localhost:8081
      MAGPIE_CLUSTER: |
        name: chat
        number: 1
        peerListen: ":9080"
        tls: false
        nodes:
          - {number: 1, peer: "node1:9080", url: "http://localhost:8081"}
          - {number: 2, peer: "node2:9080", url: "http://localhost:8082"}
          - {number: 3, peer: "node3:9080", url: "http://localhost:8083"}

  node2:
    <<: *node
    ports: ["127.0.0.1:8082:8080", "127.0.0.1:8082:8080/udp"]
    volumes: ["node2:/var/lib/magpie", "tmp:/tmp"]
    environment:
      <<: *settings
      MAGPIE_PUBLIC_URL: http://localhost:8082
      MAGPIE_CLUSTER: |
        name: chat
        number: 2
        peerListen: ":9080"
        tls: false
        nodes:
          - {number: 1, peer: "node1:9080", url: "http://localhost:8081"}
          - {number: 2, peer: "node2:9080", url: "http://localhost:8082"}
          - {number: 3, peer: "node3:9080", url: "http://localhost:8083"}

  node3:
    <<: *node
    ports: ["127.0.0.1:8083:8080", "127.0.0.1:8083:8080/udp"]
    volumes: ["node3:/var/lib/magpie", "tmp:/tmp"]
    environment:
      <<: *settings
      MAGPIE_PUBLIC_URL: http://localhost:8083
      MAGPIE_CLUSTER: |
        name: chat
        number: 3
        peerListen: ":9080"
        tls: false
        nodes:
          - {number: 1, peer: "node1:9080", url: "http://localhost:8081"}
          - {number: 2, peer: "node2:9080", url: "http://localhost:8082"}
          - {number: 3, peer: "node3:9080", url: "http://localhost:8083"}

volumes:
  node1:
  node2:
  node3:
  # A large import sorts its messages here.
  tmp:
