# The drop-in replacement for etcd's image. `npm run image -- --etcd` appends this file to
# ../binnacle/Dockerfile, so the result is the Binnacle image with one more layer.

FROM libraries AS etcd-files
ARG TARGETARCH
ARG SOURCE_DATE_EPOCH=0
COPY add-etcd-files.sh /build/
RUN sh /build/add-etcd-files.sh "${TARGETARCH}" /image /etcd-layer

FROM binnacle AS etcd
COPY --from=etcd-files /etcd-layer/ /
LABEL org.opencontainers.image.description="Binnacle as a drop-in replacement for the etcd image"
# The settings of etcd's own image.
ENV PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin
WORKDIR /var/lib/etcd
USER 0
ENTRYPOINT []
CMD ["/usr/local/bin/etcd"]
