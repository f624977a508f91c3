# Adds SeaweedFS to the cluster of compose.yaml, with its message queue (docs/operate/seaweedmq.md) and as the object store for
# tiered storage (docs/operate/storage.md):
#
#   docker compose -f docker/compose.yaml -f docker/compose.seaweedfs.yaml up --build --wait
#   docker compose -f docker/compose.yaml -f docker/compose.seaweedfs.yaml exec martlet-1 \
#     martlet topics create clicks --config remote.storage.enable=true --config local.retention.ms=3600000
#
# Pass both files to every command. In a package, leave out --build: see compose.yaml.
#
# SeaweedFS's filer and brokers have no authentication, and the filer serves the whole archive. They are therefore on the network
# martlet_store, which only the nodes join. Programs on a Linux host can still reach a container's address.
# ARCHIVE_KEY and ARCHIVE_SECRET in docker/.env choose the S3 credentials. By default, the secret is generated.

x-node: &node
  depends_on:
    store-keys: { condition: service_completed_successfully }
  networks: [default, store]
  environment:
    MARTLET_ARCHIVE: s3://records/martlet
    MARTLET_ARCHIVE_ENDPOINT: http://seaweedfs:8333
    MARTLET_SEAWEEDMQ_BROKER: seaweedfs:17777
    MARTLET_SEAWEEDMQ_FILER: seaweedfs:8888
    AWS_SHARED_CREDENTIALS_FILE: /etc/martlet/store/credentials
  volumes: ["store-keys:/etc/martlet/store:ro"]

services:
  store-keys:
    image: ${MARTLET_IMAGE:-martlet}
    restart: "no"
    read_only: true
    cap_drop: [ALL]
    network_mode: none
    healthcheck: { disable: true }
    entrypoint: [bash, -euc]
    command:
      - |
        umask 077
        # A store from 0.8.0 may still be running, with that release's default.
        [ -s generated ] || [ -z "$$(ls -A /archive)" ] || echo martlet-secret >generated
        [ -s generated ] || cat /proc/sys/kernel/random/uuid >generated
        secret=$${ARCHIVE_SECRET:-$$(<generated)}
        printf '[default]\naws_access_key_id = %s\naws_secret_access_key = %s\n' "$$ARCHIVE_KEY" "$$secret" >credentials.new
        printf '{"identities": [{"name": "martlet", "actions": ["Admin", "Read", "List", "Write"],
          "credentials": [{"accessKey": "%s", "secretKey": "%s"}]}]}\n' "$$ARCHIVE_KEY" "$$secret" >s3.json
        mv credentials.new credentials
    environment: &chosen-keys
      ARCHIVE_KEY: ${ARCHIVE_KEY:-martlet}
      ARCHIVE_SECRET: ${ARCHIVE_SECRET:-}
    # The image's working directory, in which its user may write.
    volumes: ["store-keys:/var/lib/martlet", "archive:/archive:ro"]

  seaweedfs:
    # Older brokers can deadlock while a topic has no publisher, as when a node restarts.
    image: chrislusf/seaweedfs:${SEAWEEDFS_VERSION:-4.48}
    restart: unless-stopped
    depends_on:
      store-keys: { condition: service_completed_successfully }
    networks: [store]
    entrypoint: [sh, -ec]
    command:
      - |
        # Check for the bucket through the filer, because the exit status of weed shell does not report failure.
        until wget -qO /dev/null http://127.0.0.1:8888/buckets/records/ 2>/dev/null; do
          sleep 1
          echo "s3.bucket.create -name records" | weed shell -master 127.0.0.1:9333 -filer 127.0.0.1:8888 || true
        done &
        # Allow as many volumes as fit on the disk. The default is eight.
        exec weed server -dir=/data -ip=seaweedfs -ip.bind=0.0.0.0 -master.telemetry=false -filer -s3 -s3.config=/keys/s3.json \
          -volume.max=0 -master.volumeSizeLimitMB=1024 -mq.broker
    # Only so that Compose restarts the store when they change.
    environment: *chosen-keys
    volumes: ["archive:/data", "store-keys:/keys:ro"]
    # Healthy when the bucket exists and the S3 port responds. Nodes do not wait for this: they keep working while the store is unavailable.
    healthcheck:
      test: wget -qO /dev/null http://127.0.0.1:8888/buckets/records/ && wget -qO /dev/null http://127.0.0.1:8333/healthz
      interval: 3s
      timeout: 5s
      start_period: 120s

  martlet-1: *node
  martlet-2: *node
  martlet-3: *node

networks:
  store:

volumes:
  archive:
  store-keys:
