package org.apache.spark.scheduler.cluster.evenkeel.allocator.report;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.spark.scheduler.cluster.evenkeel.common.ExecutorLoss;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.slf4j.Logger;

/** The lines that the driver logs about its executors when the application ends. */
public final class Summary {
  private static final Logger LOG = Loggers.of(Summary.class);

  private final List<Supplier<List<String>>> sections = new ArrayList<>();
  private boolean isLogged;

  /**
   * Adds a section after the earlier ones. It is called once, on any thread, when the application ends. It returns lines of the
   * form "topic: details", or none if it has nothing to report.
   */
  public synchronized void add(Supplier<List<String>> section) {
    sections.add(section);
  }

  /** Logs the summary, unless that has been done. */
  public synchronized void log() {
    if (isLogged) {
      return;
    }
    isLogged = true;
    for (Supplier<List<String>> section : sections) {
      try {
        section.get().forEach(line -> LOG.info("Evenkeel summary: {}", line));
      } catch (RuntimeException e) { // The caller still has to delete the executors.
        LOG.warn("Failed to write a part of the summary", e);
      }
    }
  }

  /** The section that counts the executors that have ended, by cause. */
  public static final class Losses {
    private final Map<String, Long> lost = new TreeMap<>();
    private long removed;
    private long rejected;
    private LongSupplier terminating = () -> 0;

    /** Adds the executors whose pods the cluster is removing. Their cause is reported only when those pods have ended. */
    public synchronized void includeTerminating(LongSupplier count) {
      terminating = count;
    }

    public synchronized void add(ExecutorLoss loss) {
      if (loss.isIntentional) {
        removed++;
      } else if (loss.isRejection) {
        rejected++;
      } else {
        lost.merge(loss.cause, 1L, Long::sum);
      }
    }

    public synchronized List<String> lines() {
      Map<String, Long> counts = new TreeMap<>(lost);
      counts.put("still terminating", terminating.getAsLong());
      counts.values().remove(0L);
      String causes = counts.entrySet().stream().sorted(Map.Entry.<String, Long>comparingByValue().reversed())
          .map(entry -> entry.getValue() + " " + entry.getKey()).collect(Collectors.joining(", "));
      List<String> lines = new ArrayList<>(List.of("executors lost: " + (counts.isEmpty() ? "none" : causes)));
      if (removed > 0) {
        lines.add("executors removed on purpose: " + removed);
      }
      if (rejected > 0) {
        lines.add("rejected requests for a pod: " + rejected);
      }
      return lines;
    }
  }
}
