# The configuration of this node. To apply a change, run: systemctl restart martlet
#
# `martlet settings` lists every setting, and `martlet settings WORD` searches them. This file may hold secrets, so keep its group
# martlet and its mode 640.

# Holds records, the journal and metadata. The service cannot write anywhere else unless you add ReadWritePaths= with `systemctl edit martlet`.
data-dir: /var/lib/martlet

# The client listener, reachable only from this machine. Any client that can connect has full access, so read
# docs/operate/security.md before you change it to 0.0.0.0:9092.
listen: 127.0.0.1:9092

# HTTP for health checks, metrics, status and the web console, which shows records. To listen on a non-loopback address, also set admin.token-file.
admin-listen: 127.0.0.1:9095

# ---- Defaults. Remove the # to change one.

# Whether a topic is created automatically when a client first requests it, and the default number of partitions.
#auto.create.topics.enable: true
#num.partitions: 1

# Records are deleted after this time, or when a partition exceeds this many bytes (-1: no limit).
#log.retention.hours: 168
#log.retention.bytes: -1

# The log level (debug, info, warning or error) and format (text or json). Read the log with `journalctl -u martlet`.
#log-level: info
#log-format: text

# ---- An example for the first node of three. One node that has run on its own can keep its data, and the others must
# start empty. If all are empty, they wait for `martlet cluster init --data-dir /var/lib/martlet` on one: see docs/operate/deploy.md.

# This node's id, and the list of all nodes. The list must be the same on every machine.
#node.id: 1
#peers: 1@broker1.example.com:9094,2@broker2.example.com:9094,3@broker3.example.com:9094
#peer-listen: 0.0.0.0:9094

# The host name advertised to clients.
#advertised: broker1.example.com

# TLS between nodes, and for clients if listen is SSL://0.0.0.0:9093. The user martlet must be able to read the files.
#tls: { certificate: /etc/martlet/node-1.pem, key: /etc/martlet/node-1.key, ca: /etc/martlet/ca.pem }
