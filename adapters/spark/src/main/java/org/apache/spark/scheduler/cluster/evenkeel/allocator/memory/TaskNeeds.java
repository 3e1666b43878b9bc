package org.apache.spark.scheduler.cluster.evenkeel.allocator.memory;

import java.time.Duration;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Remembers how much memory each task needs that has run out of it, and decides how long the task waits for such an executor.
 * Not thread-safe.
 */
public final class TaskNeeds {
  /** How long a task waits behind tasks that don't end, such as receivers, on the executors that are large enough. */
  static final Duration BUSY_TIMEOUT = Duration.ofHours(1);
  /** A finished stage runs again if its output is lost, so this many finished stages are remembered. */
  static final int MAX_STAGES = 100;

  /** What one partition of a stage needs. */
  public static final class Need {
    public int profile;
    public MemorySize size = MemorySize.ANY;
    /** Whether the task has stopped waiting. It then runs on any executor, and its failures count. */
    public boolean hasGivenUp;
    private boolean hasSucceeded;
    /** The attempt that is waiting, when it began to, and when a suitable executor was last busy. */
    private String attempt;
    private long waitingSinceMs;
    private long busyAtMs;
  }

  /** The state of the executors that are large enough for a task. */
  static final class Candidates {
    boolean isAnyBusy;
    /** When a task has last succeeded on one of them. */
    long progressAtMs = Long.MIN_VALUE;
    /** Whether there is none that Spark would use for the task, and none will be provided. */
    boolean isHopeless;
  }

  private final long timeoutMs;
  /** By stage id and partition, with the oldest stage first. */
  private final Map<Integer, Map<Integer, Need>> stages = new LinkedHashMap<>();
  private int rescued;

  /** {@code timeout} is how long a task waits while no executor that is large enough runs tasks. */
  TaskNeeds(Duration timeout) {
    this.timeoutMs = timeout.toMillis();
  }

  /** Records that the partition needs at least this size, and returns its need. */
  Need require(int stage, int partition, int profile, MemorySize size) {
    Need need = stages.computeIfAbsent(stage, id -> new LinkedHashMap<>()).computeIfAbsent(partition, id -> new Need());
    need.profile = profile;
    need.size = need.size.max(size);
    return need;
  }

  /** Returns the needs of the stage's partitions, oldest first. */
  public Map<Integer, Need> of(int stage) {
    return stages.getOrDefault(stage, Map.of());
  }

  /** Forgets the oldest stages beyond the limit, except for those that are running, whose tasks may be waiting. */
  public void forgetOldStages(Set<Integer> running) {
    for (Iterator<Integer> ids = stages.keySet().iterator(); ids.hasNext() && stages.size() > MAX_STAGES;) {
      if (!running.contains(ids.next())) {
        ids.remove();
      }
    }
  }

  /** Updates the need of a pending task. {@code attempt} identifies the attempt that is to start next. */
  void onPending(Need need, String attempt, Candidates candidates, long maxWaitMs, long nowMs) {
    if (!attempt.equals(need.attempt)) {
      need.attempt = attempt;
      need.waitingSinceMs = nowMs;
      need.busyAtMs = nowMs;
    }
    if (candidates.isAnyBusy) {
      need.busyAtMs = nowMs;
    }
    need.hasGivenUp |= candidates.isHopeless || nowMs - need.busyAtMs > timeoutMs || nowMs - need.waitingSinceMs > maxWaitMs
        || nowMs - Math.max(need.waitingSinceMs, candidates.progressAtMs) > Math.max(timeoutMs, BUSY_TIMEOUT.toMillis());
  }

  /**
   * Lets a task run on any executor again after a failure that is not about memory, because the larger executor may lack something
   * that the others have. That failure counts, so the task cannot alternate between them for ever.
   */
  public void onOtherFailure(int stage, int partition) {
    Need need = of(stage).get(partition);
    if (need != null) {
      need.size = MemorySize.ANY;
    }
  }

  void onSucceeded(int stage, int partition) {
    Need need = of(stage).get(partition);
    if (need != null) {
      rescued += need.hasSucceeded ? 0 : 1;
      need.hasSucceeded = true;
    }
  }

  /** Returns how many tasks have succeeded after they ran out of memory. */
  int rescued() {
    return rescued;
  }
}
