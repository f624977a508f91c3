# Adds SeaweedFS to the cluster of compose.yaml, with its message queue (docs/operate/seaweedmq.md) and as the object store for
# tiered storage (docs/operate/storage.md):
#
#   docker compose -f docker/compose.yaml -f docker/compose.seaweedfs.yaml up --build --wait
#   docker compose -f docker/compose.yaml -f docker/compose.seaweedfs.yaml exec martlet-1 \
#     martlet topics create clicks --config remote.storage.enable=true --config local.retention.ms=3600000
#
# Pass both files to every command. Only containers on this network can reach the store. In a package, leave out --build: see compose.yaml.

x-archive: &archive
  MARTLET_ARCHIVE: s3://records/martlet
  MARTLET_ARCHIVE_ENDPOINT: http://seaweedfs:8333
  MARTLET_SEAWEEDMQ_BROKER: seaweedfs:17777
  MARTLET_SEAWEEDMQ_FILER: seaweedfs:8888
  AWS_ACCESS_KEY_ID: ${ARCHIVE_KEY:-martlet}
  AWS_SECRET_ACCESS_KEY: ${ARCHIVE_SECRET:-martlet-secret}

services:
  seaweedfs:
    # Older brokers can deadlock while a topic has no publisher, as when a node restarts.
    image: chrislusf/seaweedfs:${SEAWEEDFS_VERSION:-4.48}
    restart: unless-stopped
    entrypoint: [sh, -ec]
    command:
      - |
        cat >/tmp/s3.json <<END
        {"identities": [{"name": "martlet", "actions": ["Admin", "Read", "List", "Write"],
          "credentials": [{"accessKey": "$$ARCHIVE_KEY", "secretKey": "$$ARCHIVE_SECRET"}]}]}
        END
        # Check for the bucket through the filer, because the exit status of weed shell does not report failure.
        until wget -qO /dev/null http://127.0.0.1:8888/buckets/records/ 2>/dev/null; do
          sleep 1
          echo "s3.bucket.create -name records" | weed shell -master 127.0.0.1:9333 -filer 127.0.0.1:8888 || true
        done &
        # Allow as many volumes as fit on the disk. The default is eight.
        exec weed server -dir=/data -ip=seaweedfs -ip.bind=0.0.0.0 -master.telemetry=false -filer -s3 -s3.config=/tmp/s3.json \
          -volume.max=0 -master.volumeSizeLimitMB=1024 -mq.broker
    environment:
      ARCHIVE_KEY: ${ARCHIVE_KEY:-martlet}
      ARCHIVE_SECRET: ${ARCHIVE_SECRET:-martlet-secret}
    volumes: ["archive:/data"]
    # Healthy when the bucket exists and the S3 port responds. Nodes do not wait for this: they keep working while the store is unavailable.
    healthcheck:
      test: wget -qO /dev/null http://127.0.0.1:8888/buckets/records/ && wget -qO /dev/null http://127.0.0.1:8333/healthz
      interval: 3s
      timeout: 5s
      start_period: 120s

  martlet-1: { environment: *archive }
  martlet-2: { environment: *archive }
  martlet-3: { environment: *archive }

volumes:
  archive:
