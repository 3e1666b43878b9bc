# The image of a release, from its static binaries. `.ci/dist` packs this file with them:
#
#   docker build -t registry.example/evenkeel:VERSION - < evenkeel-image-VERSION.tar.gz
FROM gcr.io/distroless/static-debian13:nonroot
ARG TARGETARCH
COPY linux-$TARGETARCH/evenkeel /usr/local/bin/evenkeel
COPY LICENSE* /usr/share/doc/evenkeel/
# A numeric ID, because Kubernetes cannot verify that a named user is not root.
USER 65532:65532
ENTRYPOINT ["/usr/local/bin/evenkeel"]
CMD ["--help"]
