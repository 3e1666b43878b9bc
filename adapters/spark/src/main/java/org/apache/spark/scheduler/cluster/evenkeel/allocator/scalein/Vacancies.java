package org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.DataIds;

/**
 * The executors of one profile that scale-in has removed, and that Spark would still have. Spark's
 * own target may never bring them back, because it depends on {@code executorAllocationRatio} and
 * the backlog timeouts.
 */
public final class Vacancies {
  /** Spark's default for the time that tasks wait before it requests executors. */
  private static final long BACKLOG_MS = 1000;

  public static final class Vacancy {
    public final String executor;

    /** When Spark's idle timeout would remove the executor if it held no data. */
    public final long timeoutAtMs;

    /** The data that the executor held. */
    public final DataIds data;

    Vacancy(String executor, long timeoutAtMs, DataIds data) {
      this.executor = executor;
      this.timeoutAtMs = timeoutAtMs;
      this.data = data;
    }
  }

  private final Deque<Vacancy> open = new ArrayDeque<>();

  /** The vacancies that an executor has filled, until {@link #inherit} names that executor. */
  private final Deque<Vacancy> filled = new ArrayDeque<>();

  /**
   * Executors beyond this number fill vacancies, so the replacement of a lost executor fills none.
   */
  private int kept;

  private Long backlogSinceMs;
  private int active;
  private int awaited;

  /** Records a removal that leaves this many {@code active} executors. */
  void add(Vacancy vacancy, int active) {
    setActive(active + 1);
    open.add(vacancy);
    this.active = active;
    this.kept = active;
  }

  void setActive(int active) {
    this.active = active;
    for (; kept < active; kept++) {
      if (!open.isEmpty()) {
        filled.add(open.poll());
      }
    }
  }

  /** Returns what the predecessor of a new executor held, if that executor has filled a vacancy. */
  Optional<DataIds> inherit() {
    return Optional.ofNullable(filled.poll()).map(vacancy -> vacancy.data);
  }

  /**
   * Forgets the executors that Spark would have removed by now. Tasks that are waiting would have
   * kept them busy.
   */
  void expire(long nowMs, Predicate<DataIds> isStillUsed) {
    if (backlogSinceMs == null) {
      open.removeIf(vacancy -> nowMs >= vacancy.timeoutAtMs && !isStillUsed.test(vacancy.data));
    }
  }

  boolean isEmpty() {
    return open.isEmpty();
  }

  boolean awaitsSuccessor() {
    return !filled.isEmpty();
  }

  /** Returns how many of the executors have exited. */
  int countExited(Set<String> registered) {
    return (int) open.stream().filter(vacancy -> !registered.contains(vacancy.executor)).count();
  }

  /**
   * Returns the lowest target, or 0. The running and the waiting tasks together could use {@code
   * needed} executors.
   */
  int floor(long nowMs, long needed) {
    awaited = (int) Math.max(0, Math.min(needed - active, open.size()));
    if (awaited == 0) {
      backlogSinceMs = null;
      return 0;
    }
    if (backlogSinceMs == null) {
      backlogSinceMs = nowMs;
    }
    return nowMs - backlogSinceMs < BACKLOG_MS ? 0 : active + awaited;
  }

  /** Returns how many of the executors the tasks could use at the last call of {@link #floor}. */
  int countAwaited() {
    return awaited;
  }
}
