# A voter without pods. Build it beside a release's bramble-linux-x64 or bramble-linux-arm64.
ARG BASE=debian:13-slim

FROM ${BASE} AS chosen
COPY bramble-linux-* /release/
RUN case $(uname -m) in x86_64) name=x64 ;; *) name=arm64 ;; esac && install -m 755 /release/bramble-linux-$name /bramble

FROM ${BASE}
COPY --from=chosen /bramble /usr/local/bin/bramble
# A new volume takes this owner.
RUN install -d -m 700 -o 65532 -g 65532 /var/lib/bramble
USER 65532:65532
# As the service of a board has it: less memory.
ENV MALLOC_ARENA_MAX=1 MALLOC_TRIM_THRESHOLD_=131072 MALLOC_MMAP_THRESHOLD_=131072
ENTRYPOINT ["bramble"]
CMD ["run"]
