# The settings of this node. After a change: systemctl restart martlet
#
# `martlet settings` lists all that there are, `martlet settings WORD` explains some. Everybody on this machine can read this file: put secrets
# into /etc/default/martlet (mode 600), as environment variables.

# Records, journal and metadata. The service may write nowhere else, unless `systemctl edit martlet` adds ReadWritePaths=.
data-dir: /var/lib/martlet

# Where clients connect: only from this machine. Whoever reaches this port may do everything, so read security.md before you say 0.0.0.0:9092.
listen: 127.0.0.1:9092

# HTTP for health, metrics, status and the web console, which shows records. An address that other machines reach needs admin.token-file.
admin-listen: 127.0.0.1:9095

# ---- Defaults. Remove the # to change one.

# Whether a topic is made when a client asks for one that does not exist, and with how many partitions.
#auto.create.topics.enable: true
#num.partitions: 1

# Records are removed after this time, or when a partition has more than this many bytes (-1: no limit).
#log.retention.hours: 168
#log.retention.bytes: -1

# What `journalctl -u martlet` shows: debug, info, warning or error; text or json.
#log-level: info
#log-format: text

# ---- An example for the first of three machines. A node that has run alone needs an empty data-dir for it: see deploy.md.

# This node's number, and all nodes: the same list on every machine.
#node.id: 1
#peers: 1@broker1.example.com:9094,2@broker2.example.com:9094,3@broker3.example.com:9094
#peer-listen: 0.0.0.0:9094

# The name by which clients reach this machine.
#advertised: broker1.example.com

# For the other nodes, and for clients if listen says SSL://0.0.0.0:9093. The user martlet must be able to read the files.
#tls: { certificate: /etc/martlet/node-1.pem, key: /etc/martlet/node-1.key, ca: /etc/martlet/ca.pem }
