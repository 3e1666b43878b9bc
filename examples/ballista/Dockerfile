# The scheduler, the executors and the client are one binary, so they share one image:
#
#   docker build -t registry.example/ballista:1 -f examples/ballista/Dockerfile DIR
#
# DIR must contain the binary, named `ballista`, and the `tables` directory that a query generates under `--folder`.
FROM debian:bookworm-slim
COPY ballista /
COPY tables /data/tables
USER 1000
# Executors write shuffle files under their working directory.
WORKDIR /tmp
ENTRYPOINT ["/ballista", "--folder", "/data"]
