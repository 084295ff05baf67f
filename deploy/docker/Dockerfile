# Builds the same image as `cargo xtask dist`, without a local toolchain. In the repository's root:
#
#   docker build --file deploy/docker/Dockerfile --build-arg SKEP_COMMIT=$(git rev-parse HEAD) --tag skep:0.1.4 .

FROM docker.io/library/node:26-bookworm-slim AS node

FROM docker.io/library/rust:1.100.1-bookworm AS build
COPY --from=node /usr/local/bin/node /usr/local/bin/node
COPY --from=node /usr/local/lib/node_modules/npm /usr/local/lib/node_modules/npm
# The image takes its libraries and CA certificates from this stage, so they get their security updates here.
RUN ln -s ../lib/node_modules/npm/bin/npm-cli.js /usr/local/bin/npm \
    && apt-get update \
    && apt-get install --yes --only-upgrade libc6 libgcc-s1 ca-certificates dash coreutils
WORKDIR /src
COPY . .
# The context has no .git, so without this the binary reports the commit `unknown`.
ARG SKEP_COMMIT
RUN --mount=type=cache,target=/usr/local/cargo/registry \
    --mount=type=cache,target=/src/target,sharing=locked \
    cargo xtask dist --only image \
    && mkdir /rootfs \
    && tar --extract --numeric-owner --file target/dist/work/layer.tar --directory /rootfs

# A test checks that this stage has the configuration of crates/dev/xtask/src/package/image.rs.
FROM scratch
COPY --from=build /rootfs/ /
LABEL org.opencontainers.image.title="Skep"
LABEL org.opencontainers.image.description="Distributed BPMN and DMN process engine"
LABEL org.opencontainers.image.licenses="Apache-2.0"
ENV PATH=/usr/local/bin:/usr/bin:/bin
ENV SKEP_BIND=0.0.0.0
ENV SKEP_DATA_DIR=/var/lib/skep
USER 10001:10001
WORKDIR /usr/share/skep
EXPOSE 8080/tcp 9600/tcp 26500/tcp 26502/tcp
VOLUME ["/var/lib/skep"]
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=10s --start-period=300s --retries=3 CMD ["/usr/local/bin/skep","health"]
ENTRYPOINT ["/usr/local/bin/skep"]
CMD ["serve"]
