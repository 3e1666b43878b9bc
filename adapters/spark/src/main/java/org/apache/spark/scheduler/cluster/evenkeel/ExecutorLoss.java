package org.apache.spark.scheduler.cluster.evenkeel;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Set;
import org.apache.spark.executor.ExecutorExitCode;
import org.apache.spark.scheduler.ExecutorExited;
import org.apache.spark.scheduler.ExecutorKilled$;
import org.apache.spark.scheduler.ExecutorLossReason;
import org.apache.spark.util.SparkExitCode;

/**
 * Translates the cause of an executor's loss for Spark. Losses caused by a node or the cluster do not count as task
 * failures.
 */
final class ExecutorLoss {
  private static final Set<String> INTENTIONAL_CAUSES = Set.of("killed", "released", "shrunk", "rolled");
  private static final Set<String> FAILURE_CAUSES = Set.of("app_failed", "oom_killed", "create_rejected");
  /**
   * Causes that are not the application's fault. "unhealthy" is included because this driver reports it for unreachable
   * executors, for which no failure was observed.
   */
  private static final Set<String> EXTERNAL_CAUSES =
      Set.of("evicted", "preempted", "node_lost", "deleted_by_other", "vanished", "missing", "unhealthy");

  /**
   * Exit codes that indicate a node problem: no usable local disk, failed heartbeats, or a failed block manager
   * re-registration (58, for which Spark 3.5 has no constant).
   */
  private static final Set<Integer> NODE_FAILURE_CODES = Set.of(ExecutorExitCode.DISK_STORE_FAILED_TO_CREATE_DIR(),
      ExecutorExitCode.HEARTBEAT_FAILURE(), 58);

  /** Approximate maximum length of the log tail in a notice. */
  private static final int MAX_LOG_TAIL = 2000;

  /** A human-readable description, including the executor's last output. */
  final String description;
  final ExecutorLossReason reason;
  /**
   * Whether the loss counts toward spark.executor.maxNumFailures: the executor failed, or its pod was rejected. As in
   * Spark, a pod that merely stays pending does not count.
   */
  final boolean isFailure;
  /** Whether a node, the cluster or another client caused the loss. */
  final boolean isExternal;

  /** Parses a {@code lost} notice. */
  ExecutorLoss(JsonNode notice) {
    JsonNode cause = notice.path("cause");
    String name = cause.isObject() ? cause.fieldNames().next() : cause.asText("unknown");
    JsonNode details = cause.path(name);
    JsonNode evidence = notice.path("evidence");
    int code = details.path("exit_code").asInt(evidence.path("exit_code").asInt(-1));
    StringBuilder message = new StringBuilder(name.replace('_', ' '));
    if (details.hasNonNull("reason")) {
      message.append(" (").append(details.get("reason").asText()).append(')');
    }
    if (code >= 0) {
      message.append(", exit code ").append(code);
    }
    // From 4.2, Spark's Kubernetes backend enters its recovery mode if the reason contains "OOM".
    if (code == SparkExitCode.OOM()) {
      message.append(" (JVM OOM)");
    } else if (name.equals("oom_killed")) {
      message.append(" (container OOM)");
    }
    // If the program exited on its own, the exit code already gives the same information.
    if (notice.path("end").hasNonNull("says") && !notice.path("end").path("by").asText().equals("program")) {
      message.append(": ").append(notice.get("end").get("says").asText());
    }
    // A process that is killed by SIGKILL cannot log the cause, so its last output is irrelevant.
    if (evidence.hasNonNull("message") && code != 137) {
      message.append("; last output: ").append(dropPartialLine(evidence.get("message").asText()));
    }
    description = message.toString();
    isFailure = FAILURE_CAUSES.contains(name) || (name.equals("start_failed") && code > 0);
    isExternal = EXTERNAL_CAUSES.contains(name);
    reason = INTENTIONAL_CAUSES.contains(name)
        ? ExecutorKilled$.MODULE$
        : new ExecutorExited(code, !isExternal && !NODE_FAILURE_CODES.contains(code),
            "Evenkeel: " + description);
  }

  /** Removes the partial first line from a log tail that was truncated. */
  private static String dropPartialLine(String tail) {
    int newline = tail.indexOf('\n');
    return (tail.length() < MAX_LOG_TAIL || newline < 0 ? tail : tail.substring(newline)).strip();
  }
}
