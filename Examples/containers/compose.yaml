# Two OpenSIPS servers with a floating address, each with an agent beside it, and a witness. See README.md.
x-server: &server
  build:
    # The management interface is not in the image.
    dockerfile_inline: |
      FROM docker.io/opensips/opensips:3.6
      RUN apt-get update && apt-get install -y opensips-http-modules
  volumes: [".:/etc/opensips:ro"]
  restart: unless-stopped

# This container only holds the network of a server and its agent, so that each of them can restart alone.
x-host: &host
  image: opensips-bin
  entrypoint: [sleep, infinity]
  stop_signal: SIGKILL
  healthcheck: {disable: true}
  sysctls: {net.ipv4.ip_nonlocal_bind: 1}
  restart: unless-stopped

x-voter: &voter
  OPENSIPS_BIN_GOSSIP_KEYS: ${GOSSIP_KEYS:?see README.md}
  OPENSIPS_BIN_TAGS: "[{name: vip, preference: [1, 2], address: 10.5.0.100/24, interface: eth0}]"
  OPENSIPS_BIN_FAILOVER: "{witnesses: [{id: 3, ip: 10.5.0.13}]}"
  # The health check of the image asks this port.
  OPENSIPS_BIN_AGENT: "{http: 8080}"

x-agent: &agent
  image: opensips-bin
  command: agent
  # Only root may use this capability, which moves the address.
  user: "0"
  cap_add: [NET_ADMIN]
  # The agent hands its tags over when it stops. Without this time, Podman would kill it at once.
  stop_grace_period: 20s
  # The agent reads the files of its server at the paths that the server has.
  volumes: [".:/etc/opensips:ro"]
  environment:
    <<: *voter
    OPENSIPS_BIN_AGENT: "{http: 8080, row: '9=bin:127.0.0.1:5566'}"
    OPENSIPS_BIN_MI: http://127.0.0.1:8888/mi
    # Healing also frees a link that sticks when both servers start at once.
    OPENSIPS_BIN_HEAL: "on"
  restart: unless-stopped

services:
  # The agent reaches the management interface of its server on 127.0.0.1.
  host1:
    <<: *host
    networks: {cluster: {ipv4_address: 10.5.0.11}}
  sip1:
    <<: *server
    command: ["-f", "/etc/opensips/sip1.cfg"]
    network_mode: service:host1
  agent1:
    <<: *agent
    network_mode: service:host1

  host2:
    <<: *host
    networks: {cluster: {ipv4_address: 10.5.0.12}}
  sip2:
    <<: *server
    command: ["-f", "/etc/opensips/sip2.cfg"]
    network_mode: service:host2
  agent2:
    <<: *agent
    network_mode: service:host2

  witness:
    image: opensips-bin
    command: agent
    environment: *voter
    networks: {cluster: {ipv4_address: 10.5.0.13}}
    restart: unless-stopped

networks:
  cluster:
    ipam: {config: [{subnet: 10.5.0.0/24}]}
