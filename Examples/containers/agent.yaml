# The agents of compose.yaml. They find the row and each other from their servers.
mi: http://127.0.0.1:8888/mi
agent: {key-file: /etc/gossip.keys, http: 8080}     # the health check of the image asks this port
tags:
  - {name: vip, preference: [1, 2]}
failover:
  witnesses: [{id: 3, ip: 10.5.0.13}]
