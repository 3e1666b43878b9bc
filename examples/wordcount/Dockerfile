# The driver and the workers are the same program, so they share one image:
#
#   docker build -t registry.example/wordcount:1 -f examples/wordcount/Dockerfile DIR
#
# DIR contains the program, `wordcount`, and the input file, `text`.
FROM debian:bookworm-slim
COPY wordcount text /
USER 1000
ENTRYPOINT ["/wordcount"]
