# A small image that runs the `evenkeel` command as an unprivileged user. Build it from the repository root:
#
#   docker build -f examples/kubernetes/Dockerfile -t registry.example/evenkeel:0.3.0 .
#
# Both stages use the same Debian release, because the binary needs the C library that it was linked against.
FROM rust:1.95-slim-trixie AS build
WORKDIR /evenkeel
COPY . .
# Cache mounts are not part of the image, so the binary is copied out within the same step.
RUN --mount=type=cache,target=/usr/local/cargo/registry \
    --mount=type=cache,target=/evenkeel/target \
    cargo build --locked --profile dist --package evenkeel-cli --bin evenkeel && \
    cp target/dist/evenkeel /usr/local/bin/evenkeel

FROM gcr.io/distroless/cc-debian13:nonroot
COPY --from=build /usr/local/bin/evenkeel /usr/local/bin/evenkeel
COPY LICENSE LICENSE-THIRD-PARTY /usr/share/doc/evenkeel/
# A numeric ID, because Kubernetes cannot verify that a named user is not root.
USER 65532:65532
ENTRYPOINT ["/usr/local/bin/evenkeel"]
CMD ["--help"]
