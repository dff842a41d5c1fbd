# The OpenSIPS cluster, for the commands and services of opensips-bin on this machine. 'man opensips-bin-join' lists the keys of a member.
# The agent, and the services opensips-bin-mirror and -relay, read this file again after 'systemctl reload'.

# The id of the cluster, as in the table clusterer.
cluster: 1

# The agent: 'opensips-bin agent setup' adds its settings at the end, and 'opensips-bin agent validate' checks them.
# It uses the files gossip.keys, token and read-token of this folder if they exist.
# If you add a password or the URL of a webhook, run 'chmod o=' on this file.
#agent:
#  http: 0.0.0.0:5580               # needs the token
#heal: on                           # needs the key, and the loopback node
#notify: /usr/local/bin/page-me     # runs for findings, takeovers and restarts
#mirror: /var/lib/opensips-bin/mirror.db
#state: on                          # shared values for the routing script
#tags:                              # the same on all hosts; 'opensips-bin agent check' says what they need
#  - {name: vip, preference: [1, 2, 3], address: 10.0.0.100/24, interface: eth0}

# This machine as a member of the cluster. No server may have its id, and servers with a database need a row for it. If several
# services run at the same time, give each its own, such as OPTIONS="--id 11 --listen bin:10.0.0.10:5556" in /etc/default.
#id: 10
#listen: bin:10.0.0.10:5555
#allow-dialog-sync: true            # join although servers may then delete calls; safe with cluster_auto_sync 0

# The release of the servers. Mirror and relay detect it.
#release: 4.0

# Settings of the routing script that packets do not carry. A server needs them to start from the mirror's file.
#flags: [NAT]
#dialog-flags: [BILLED]
#dialog-hash-size: 4096
#sockets: ["udp:10.0.0.1:5060 tag phones"]

# The management interfaces of the servers. Commands that only look ask these; by default, the server of this machine.
#mi: ["http://10.0.0.1:8888/mi", "http://10.0.0.2:8888/mi"]

# The servers, for joining their cluster. Without 'mi', commands that only look then join, too, unless they get --local.
#nodes:
#  - {id: 1, url: "bin:10.0.0.1:5555"}
#  - {id: 2, url: "bin:10.0.0.2:5555"}
