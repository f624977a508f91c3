# Three nodes with a SeaweedFS beside them, which can hold the records of topics (docs/storage.md):
#
#   docker compose -f docker/compose.yaml -f docker/compose.seaweedfs.yaml up --build --wait
#   docker compose -f docker/compose.yaml -f docker/compose.seaweedfs.yaml exec martlet-1 \
#     martlet topics create clicks --config remote.storage.enable=true --config local.retention.ms=3600000
#
# Name both files in every command. Only the containers of this network reach the store.

x-archive: &archive
  MARTLET_ARCHIVE: s3://records/martlet
  MARTLET_ARCHIVE_ENDPOINT: http://seaweedfs:8333
  AWS_ACCESS_KEY_ID: ${ARCHIVE_KEY:-martlet}
  AWS_SECRET_ACCESS_KEY: ${ARCHIVE_SECRET:-martlet-secret}

services:
  seaweedfs:
    image: chrislusf/seaweedfs:${SEAWEEDFS_VERSION:-latest}
    restart: unless-stopped
    entrypoint: [sh, -ec]
    command:
      - |
        cat >/tmp/s3.json <<END
        {"identities": [{"name": "martlet", "actions": ["Admin", "Read", "List", "Write"],
          "credentials": [{"accessKey": "$$ARCHIVE_KEY", "secretKey": "$$ARCHIVE_SECRET"}]}]}
        END
        (until echo "s3.bucket.create -name records" | weed shell -master localhost:9333 >/dev/null 2>&1; do sleep 1; done) &
        exec weed server -dir=/data -ip=seaweedfs -ip.bind=0.0.0.0 -master.telemetry=false -filer -s3 -s3.config=/tmp/s3.json
    environment:
      ARCHIVE_KEY: ${ARCHIVE_KEY:-martlet}
      ARCHIVE_SECRET: ${ARCHIVE_SECRET:-martlet-secret}
    volumes: ["archive:/data"]

  martlet-1: { environment: *archive }
  martlet-2: { environment: *archive }
  martlet-3: { environment: *archive }

volumes:
  archive:
