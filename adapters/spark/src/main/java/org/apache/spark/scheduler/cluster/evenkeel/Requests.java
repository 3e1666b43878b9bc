package org.apache.spark.scheduler.cluster.evenkeel;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import org.apache.spark.util.ThreadUtils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends all updates to Evenkeel on one thread, in the order in which Spark issued them. Spark may wait for this thread
 * while it holds the scheduler lock, so tasks must not take that lock.
 */
final class Requests {
  private static final Logger LOG = LoggerFactory.getLogger(Requests.class);

  private final ExecutorService thread = ThreadUtils.newDaemonSingleThreadExecutor("evenkeel-requests");
  private final Fleet fleet;

  Requests(Fleet fleet) {
    this.fleet = fleet;
  }

  /** Runs the task after all earlier ones. The future fails if the task throws or the queue is closed. */
  CompletableFuture<Object> submit(Callable<Object> task) {
    CompletableFuture<Object> result = new CompletableFuture<>();
    try {
      thread.execute(() -> {
        try {
          result.complete(task.call());
        } catch (Exception | LinkageError e) {
          result.completeExceptionally(e);
        }
      });
    } catch (RejectedExecutionException e) {
      result.completeExceptionally(e);
    }
    return result;
  }

  /** Sends a POST request to the control API without waiting for the response. */
  void post(String path, JsonNode body) {
    submit(() -> {
      try {
        fleet.call("POST", path, body);
      } catch (IOException e) {
        LOG.debug("{} {}: {}", path, body, e.getMessage());
      }
      return true;
    });
  }

  /** Discards the queued requests, and all later ones. */
  void close() {
    thread.shutdownNow();
  }
}
