# The Binnacle image, which contains the server, the jobs and the CLI. `npm run image` prepares the
# build context (the bundle, Node.js for each architecture and the SBOM) and builds it with docker,
# podman or buildah.
#
# BASE provides apt and dpkg for the first stage. Only the unpacked libraries end up in the image.
# BASE is pinned by the digest of the multi-platform index. To update it:
#   docker buildx imagetools inspect debian:bookworm-slim --format '{{.Manifest.Digest}}'
ARG BASE=debian:bookworm-slim@sha256:7c7b2c966bc9ee8cedfeef67e0e279108992c77681fa595db4a9d65c06ccc587

# This stage runs on the host architecture. It only downloads and unpacks packages, so it needs no
# emulation.
FROM --platform=$BUILDPLATFORM ${BASE} AS libraries
ARG TARGETARCH
ARG SOURCE_DATE_EPOCH=0
COPY unpack-libraries.sh sbom.json /build/
RUN sh /build/unpack-libraries.sh "${TARGETARCH}" /build/sbom.json /image

FROM scratch AS binnacle
ARG TARGETARCH
ARG VERSION=0.0.0
ARG REVISION=unknown
ARG CREATED=1970-01-01T00:00:00Z
COPY --from=libraries /image/ /
COPY node-${TARGETARCH} /usr/local/bin/node
COPY application/ /
LABEL org.opencontainers.image.title="Binnacle" \
  org.opencontainers.image.description="An etcd-compatible distributed key-value store: server, jobs and CLI" \
  org.opencontainers.image.licenses="Apache-2.0" \
  org.opencontainers.image.version="${VERSION}" \
  org.opencontainers.image.revision="${REVISION}" \
  org.opencontainers.image.created="${CREATED}"
ENV PATH=/usr/local/bin
# The same options as in node/bin/binnacle. They are set here because a shebang line takes only one
# argument.
ENV MALLOC_ARENA_MAX=2 \
  UV_THREADPOOL_SIZE=8 \
  NODE_OPTIONS="--max-semi-space-size=8 --max-old-space-size-percentage=75"
WORKDIR /var/lib/binnacle
USER 65532:65532
EXPOSE 2379 2380 2381
ENTRYPOINT ["/usr/local/bin/binnacle"]
