# The scheduler, the executors and the client are one binary, so they share one image. Build it from the repository root:
#
#   docker build -f examples/ballista/Dockerfile -t registry.example/ballista:1 .
#
# Both stages use the same Debian release, because the binary needs the C library that it was linked against.
FROM rust:1.95-slim-trixie AS build
COPY . /evenkeel
WORKDIR /evenkeel/examples/ballista
# Cache mounts are not part of the image, so the binary is copied out within the same step.
RUN --mount=type=cache,target=/usr/local/cargo/registry \
    --mount=type=cache,target=/evenkeel/examples/ballista/target \
    cargo build --locked --release && \
    cp target/release/ballista-evenkeel /ballista
# The first query generates the tables.
RUN /ballista --folder /data query --here 'select 1'

FROM debian:trixie-slim
COPY --from=build /ballista /ballista
COPY --from=build /data/tables /data/tables
USER 1000
# Executors write shuffle files under their working directory.
WORKDIR /tmp
ENTRYPOINT ["/ballista", "--folder", "/data"]
