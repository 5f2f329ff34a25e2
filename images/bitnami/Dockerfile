# The successor to Bitnami's etcd image. `npm run image -- --bitnami` appends this file to
# ../etcd/Dockerfile, so the result is the drop-in image with one more layer.

FROM libraries AS bitnami-files
ARG SOURCE_DATE_EPOCH=0
COPY add-bitnami-files.sh healthcheck.sh /build/
COPY bitnami/ /bitnami-layer/
RUN sh /build/add-bitnami-files.sh /bitnami-layer

FROM etcd
COPY --from=bitnami-files /bitnami-layer/ /
LABEL org.opencontainers.image.description="Binnacle as a successor to Bitnami's etcd image"
ENV ETCD_DATA_DIR=/bitnami/etcd/data
WORKDIR /opt/bitnami/etcd
USER 1001
ENTRYPOINT ["/opt/bitnami/scripts/etcd/entrypoint.sh"]
CMD ["/opt/bitnami/scripts/etcd/run.sh"]
