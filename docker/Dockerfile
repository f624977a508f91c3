# A Martlet node, built from the sources: one static program, its simulator, a shell, and front ends for Kafka's scripts. scripts/package makes the
# same image without Docker.
#
#   docker build -f docker/Dockerfile -t martlet .
#   docker run -p 9092:9092 -v martlet:/var/lib/martlet martlet
#
# docker/up passes --build-arg OPTIMISE=no, for a first look: that image builds in a fraction of the time, and has no simulator.

FROM swift:6.3-bookworm AS build
# The scripts would install these themselves, but again after each change of the sources.
RUN apt-get update \
    && apt-get install -y --no-install-recommends busybox-static ca-certificates libexpat1-dev libicu-dev liblz4-dev libmimalloc-dev libpcre2-dev libsnappy-dev \
        libssl-dev libyaml-0-2 libzstd-dev netcat-openbsd pkg-config zlib1g-dev \
    && rm -rf /var/lib/apt/lists/*
WORKDIR /martlet
COPY . .
ARG OPTIMISE=yes
ENV MARTLET_CACHE=/martlet/.build/cache
# Of .git only the references are here. Git reads them if there is a folder for objects.
RUN --mount=type=cache,target=/martlet/.build,sharing=locked \
    if [ "$OPTIMISE" = no ]; then \
        scripts/build quick && cp .build/quick/release/martlet /tmp \
        && mkdir -p .build/bin && packaging/swift-package-notices unoptimised >.build/bin/martlet.notices; \
    else \
        scripts/build programs && cp .build/bin/martlet .build/bin/martlet-simulator /tmp; \
    fi \
    && if [ -d .git ]; then mkdir -p .git/objects .git/refs && packaging/stamp /tmp/martlet "$(git rev-parse --short=12 HEAD)"; fi \
    && packaging/image-root /tmp/martlet /out


# Makes certificates for the nodes of compose.yaml.
FROM debian:bookworm-slim AS certs
RUN apt-get update \
    && apt-get install -y --no-install-recommends openssl \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 10001 --no-create-home martlet \
    && install -d -o martlet -g martlet /tls /tls/ca
# In a clone with a strict umask, only their owner may read these files.
COPY --chmod=755 scripts/certs /martlet/scripts/
COPY --chmod=755 scripts/lib /martlet/scripts/lib/
USER martlet
ENTRYPOINT ["/martlet/scripts/certs", "/tls"]


FROM scratch
COPY --from=build /out /
# packaging/image.json says the same as the lines below.
ENV PATH=/usr/local/bin:/bin MARTLET_CONFIG=/etc/martlet/martlet.yaml MARTLET_CONTAINER_DEFAULTS=/usr/share/martlet/container.yaml
# By number: Kubernetes checks that it is not root.
USER 10001
# Data is in ./martlet-data, as everywhere.
WORKDIR /var/lib/martlet
VOLUME /var/lib/martlet
EXPOSE 9092
HEALTHCHECK --interval=3s --timeout=5s --start-period=60s CMD ["martlet", "health"]
ENTRYPOINT ["/usr/libexec/martlet/entrypoint"]
CMD ["serve"]
