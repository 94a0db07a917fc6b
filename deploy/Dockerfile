# Build it in the folder of the installed package, or in a clone after `npm run build`:
#
#   docker build --file deploy/Dockerfile --tag raftcache:0.14.0 .
ARG BASE=docker.io/library/node:26-slim
FROM $BASE

# The command is bundled, and needs no other package.
COPY package.json LICENSE /opt/raftcache/
COPY dist/main.js /opt/raftcache/dist/
COPY dist/bundle /opt/raftcache/dist/bundle
COPY docs /opt/raftcache/docs
RUN ln -s /opt/raftcache/dist/main.js /usr/local/bin/raftcache \
  && mkdir /data && chown 1000:1000 /data

# Variables instead of arguments, so that the entry point can run every command.
ENV RAFTCACHE_DATA=/data RAFTCACHE_HTTP=0.0.0.0:7180 MALLOC_MMAP_THRESHOLD_=131072
USER 1000:1000
VOLUME /data
EXPOSE 6379 7101 7180

# Not /readyz: orchestrators restart unhealthy containers, which does not help a node that only
# lacks a majority.
HEALTHCHECK --interval=10s --timeout=5s --retries=6 \
  CMD ["node", "-e", "fetch(`http://${process.env.RAFTCACHE_HTTP}/livez`).then(({ ok }) => process.exit(ok ? 0 : 1))"]

ENTRYPOINT ["raftcache"]
