# The driver and the workers are the same program, so they share one image. Build it from the repository root:
#
#   docker build -f examples/wordcount/Dockerfile --build-context input=DIR -t registry.example/wordcount:1 .
#
# DIR contains the input file, `text`.
#
# Both stages use the same Debian release, because the binary needs the C library that it was linked against.
FROM rust:1.95-slim-trixie AS build
WORKDIR /evenkeel
COPY . .
# Cache mounts are not part of the image, so the binary is copied out within the same step.
RUN --mount=type=cache,target=/usr/local/cargo/registry \
    --mount=type=cache,target=/evenkeel/target \
    cargo build --locked --release --package wordcount && \
    cp target/release/wordcount /wordcount

FROM debian:trixie-slim
COPY --from=build /wordcount /wordcount
COPY --from=input text /text
USER 1000
ENTRYPOINT ["/wordcount"]
