# SPDX-License-Identifier: Apache-2.0
# Images of the servers and tools, from source: docker build --target broker|namesrv|sidecar|operator|cli|gantry .
# The target cluster-operator needs `tools/image/helm` to have run.
# `./dev image` builds them all and checks their sizes. Build arguments http_proxy and https_proxy are
# Docker's own; tools/image/apt-sources explains APT_MIRROR and APT_SNAPSHOT.
ARG BASE=debian:bookworm-slim
# What the images begin with: another one than BASE if they are for another architecture.
ARG RUNTIME=${BASE}
ARG WARM=tools

FROM mambaorg/micromamba:2 AS micromamba

# What a build needs. Made anew only when the list of packages or the toolchain changes.
FROM ${BASE} AS tools
# A value that no build had before makes everything anew.
ARG REBUILD=
# What the programs are for: amd64 (x86-64, level v2), or arm64, for which a cross compiler builds.
ARG ARCH=amd64
ARG APT_MIRROR=
ARG APT_SNAPSHOT=false
SHELL ["/bin/bash", "-euo", "pipefail", "-c"]
RUN dpkg-query -W -f '${Package} ${Version}\n' > /base-packages
COPY tools/dev/packages.sh tools/image/apt-sources /
RUN /apt-sources; \
    . /packages.sh; \
    if [ "$ARCH" = arm64 ]; then \
      dpkg --add-architecture arm64; \
      build_packages=("${build_packages_arm64[@]}"); \
    fi; \
    apt-get update -qq; \
    DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${build_packages[@]}" \
      "${image_packages[@]/%/:$ARCH}" > /dev/null; \
    rm -rf /var/lib/apt/lists/* /var/cache/apt/archives/*.deb; \
    mkdir /ccache
COPY --from=micromamba /bin/micromamba /etc/ssl/certs/ca-certificates.crt /opt/micromamba/
COPY tools/dev/toolchain.sh /
ENV GANTRY_TOOLCHAIN=/opt/toolchain PATH=/opt/toolchain/bin:$PATH
RUN export PATH=$PATH:/opt/micromamba MAMBA_ROOT_PREFIX=/tmp/mamba MAMBA_SSL_VERIFY=/opt/micromamba/ca-certificates.crt; \
    . /toolchain.sh; \
    install_build_tools; \
    [ "$ARCH" != arm64 ] || need_gcc aarch64 aarch64-linux-gnu-; \
    rm -rf /tmp/mamba
ENV CCACHE_DIR=/ccache CCACHE_MAXSIZE=2G CCACHE_NOHASHDIR=1 CCACHE_BASEDIR=/src

# An earlier `build`, for what its compiler cache still knows. The default knows nothing.
FROM ${WARM} AS warm

FROM tools AS build
COPY --from=warm /ccache /ccache
WORKDIR /src
COPY . .
# Processes that compile at once; 0: as many as there are CPUs.
ARG JOBS=0
ARG ARCH=amd64
# For --version. The build context has no git history.
ARG GANTRY_COMMIT=
RUN preset=shipped; \
    [ "$ARCH" = amd64 ] || preset=release-$ARCH; \
    cmake --preset "$preset" -B build/release -DGANTRY_TESTS=OFF > /dev/null; \
    ninja -C build/release products -j "$([ "$JOBS" = 0 ] && nproc || echo "$JOBS")"
# The broker's image holds the sidecar's program for its preStop hook.
RUN export SOURCE_DATE_EPOCH=0; \
    tools/image/rootfs build/release /base-packages /out/broker gantry-broker gantry-sidecar; \
    tools/image/rootfs build/release /base-packages /out/namesrv gantry-namesrv; \
    tools/image/rootfs build/release /base-packages /out/sidecar gantry-sidecar; \
    tools/image/rootfs build/release /base-packages /out/operator gantry-operator; \
    tools/image/rootfs build/release /base-packages /out/cli gantry; \
    tools/image/rootfs build/release /base-packages /out/gantry gantry gantry-broker gantry-namesrv gantry-compat

FROM ${RUNTIME} AS runtime
ENV HOME=/var/lib/gantry LANG=C.UTF-8
USER 10001:10001

FROM runtime AS broker
ARG VERSION=dev
ARG REVISION=unknown
LABEL org.opencontainers.image.title="Gantry broker" \
      org.opencontainers.image.description="Message broker that speaks Apache RocketMQ's protocols" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.base.name="debian:bookworm-slim"
COPY --from=build /out/broker/ /
# The home, not the store in it: a volume at the store would hide that part of a mount at the home.
VOLUME /var/lib/gantry
EXPOSE 10911 10909 8081 10912 5557
ENTRYPOINT ["/usr/local/bin/gantry-broker"]

FROM runtime AS namesrv
ARG VERSION=dev
ARG REVISION=unknown
LABEL org.opencontainers.image.title="Gantry NameServer" \
      org.opencontainers.image.description="Route table of a Gantry cluster" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.base.name="debian:bookworm-slim"
COPY --from=build /out/namesrv/ /
VOLUME /var/lib/gantry
EXPOSE 9876 5558
ENTRYPOINT ["/usr/local/bin/gantry-namesrv"]

FROM runtime AS sidecar
ARG VERSION=dev
ARG REVISION=unknown
LABEL org.opencontainers.image.title="Gantry sidecar" \
      org.opencontainers.image.description="Keeps the leader label of a Gantry broker's pod true" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.base.name="debian:bookworm-slim"
COPY --from=build /out/sidecar/ /
EXPOSE 5559
ENTRYPOINT ["/usr/local/bin/gantry-sidecar"]

FROM runtime AS operator
ARG VERSION=dev
ARG REVISION=unknown
LABEL org.opencontainers.image.title="Gantry operator" \
      org.opencontainers.image.description="Topics and consumer groups of a Gantry cluster as resources of Kubernetes" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.base.name="debian:bookworm-slim"
COPY --from=build /out/operator/ /
EXPOSE 5560 5561
ENTRYPOINT ["/usr/local/bin/gantry-operator"]

FROM runtime AS cli
ARG VERSION=dev
ARG REVISION=unknown
LABEL org.opencontainers.image.title="Gantry command line" \
      org.opencontainers.image.description="Topics, groups, messages and members of a Gantry cluster" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.base.name="debian:bookworm-slim"
COPY --from=build /out/cli/ /
ENTRYPOINT ["/usr/local/bin/gantry"]

# For development, and in the place of apache/rocketmq: docs/start/docker.md.
FROM runtime AS gantry
ARG VERSION=dev
ARG REVISION=unknown
LABEL org.opencontainers.image.title="Gantry" \
      org.opencontainers.image.description="NameServer, broker and console for Docker, Compose and Testcontainers" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.base.name="debian:bookworm-slim"
COPY --from=build /out/gantry/ /
ENV HOME=/home/rocketmq ROCKETMQ_HOME=/home/rocketmq/rocketmq ROCKETMQ_VERSION=5.5.1 \
    PATH=/usr/local/bin:/usr/sbin:/usr/bin:/home/rocketmq/rocketmq/bin
USER 3000:3000
WORKDIR /home/rocketmq/rocketmq/bin
# Not the home, whose scripts a volume would keep from an older image. launch.sh knows this path.
VOLUME /home/rocketmq/store
EXPOSE 9876 10911 10909 8081 5557 5580
CMD ["up"]

# A stage of its own, so that the other images need no Helm.
FROM build AS build-cluster-operator
RUN SOURCE_DATE_EPOCH=0 \
    tools/image/rootfs build/release /base-packages /out/cluster-operator gantry-cluster-operator

FROM runtime AS cluster-operator
ARG VERSION=dev
ARG REVISION=unknown
LABEL org.opencontainers.image.title="Gantry cluster operator" \
      org.opencontainers.image.description="Installs and manages Gantry clusters with Helm" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}" \
      org.opencontainers.image.base.name="debian:bookworm-slim"
COPY --from=build-cluster-operator /out/cluster-operator/ /
EXPOSE 5560
ENTRYPOINT ["/usr/local/bin/gantry-cluster-operator"]
