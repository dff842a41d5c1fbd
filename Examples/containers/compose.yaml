# Two OpenSIPS servers, each with an agent beside it, and a witness.
#
#   docker compose up
#   docker compose exec agent1 opensips-bin status
#   docker compose kill sip1                # the tag moves to server 2 in two to three seconds
x-server: &server
  build:
    # The management interface is not in the image.
    dockerfile_inline: |
      FROM docker.io/opensips/opensips:3.6
      RUN apt-get update && apt-get install -y opensips-http-modules
  volumes: ["./opensips.cfg:/etc/opensips/opensips.cfg:ro"]
  restart: unless-stopped

x-agent: &agent
  image: opensips-bin
  volumes: ["./agent.yaml:/etc/opensips-bin/config.yaml:ro", "./gossip.keys:/etc/gossip.keys:ro"]
  restart: unless-stopped

services:
  # Each server shares the network of its agent, which reaches the management interface on 127.0.0.1.
  sip1:
    <<: *server
    command: ["-p", "sed s/NODE/1/g"]
    network_mode: service:agent1
  agent1:
    <<: *agent
    command: agent
    networks: {cluster: {ipv4_address: 10.5.0.11}}

  sip2:
    <<: *server
    command: ["-p", "sed -e s/NODE/2/g -e s/,.flags=seed//"]
    network_mode: service:agent2
  agent2:
    <<: *agent
    command: agent
    networks: {cluster: {ipv4_address: 10.5.0.12}}

  witness:
    <<: *agent
    command: agent --id 3
    networks: {cluster: {ipv4_address: 10.5.0.13}}

networks:
  cluster:
    ipam: {config: [{subnet: 10.5.0.0/24}]}
