package org.apache.spark.scheduler.cluster.evenkeel.common;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.function.Predicate;

/**
 * Records from which version of each shuffle the stored data was computed.
 *
 * <p>A shuffle gets a new version when its rows change, but only if it or data that was computed
 * from it has moved. The loss of moved data makes Spark repeat tasks that it might otherwise not
 * have repeated. Any other change is Spark's own affair.
 *
 * <p>The caller keeps each {@link Data} for as long as Spark keeps the data. Any thread may use
 * this class.
 */
public final class Lineage {
  private static final int NO_SHUFFLE = -1;

  private long revision;

  /** The shuffles that have more than one version. */
  private final Set<Integer> changed = new HashSet<>();

  /** The immutable state of some {@link Data} at one time. */
  public static final class Content {
    private final Data data;
    private final int version;
    private final Set<Content> inputs;

    private Content(Data data, int version, Set<Content> inputs) {
      this.data = data;
      this.version = version;
      this.inputs = inputs;
    }
  }

  /** A shuffle, a cached RDD, a checkpoint, or the results of a job's tasks. */
  public static final class Data {
    private final int shuffle;
    private Content content = new Content(this, 0, Set.of());

    /** Whether it has moved, or data that was computed from it. */
    private boolean isAffected;

    /** Whether its current version has been read. */
    private boolean isRead;

    private boolean isTruncated;

    public Data() {
      this(NO_SHUFFLE);
    }

    public Data(int shuffle) {
      this.shuffle = shuffle;
    }
  }

  /** Returns a number that changes whenever it matters that {@link #read} may return more. */
  public synchronized long revision() {
    return changed.isEmpty() ? 0 : revision;
  }

  public synchronized Content read(Data data) {
    data.isRead = true;
    return data.content;
  }

  /** Records that a part of the data was computed from these inputs. Returns whether any is new. */
  public synchronized boolean add(Data data, Set<Content> inputs) {
    if (data.content.inputs.containsAll(inputs)) {
      return false;
    }
    replace(data, data.content.version, union(data.content.inputs, inputs));
    if (data.isAffected) {
      markAffected(inputs);
    }
    return true;
  }

  /** Records that no part of the data is left. */
  public synchronized void clear(Data data) {
    replace(data, data.content.version, Set.of());
  }

  public synchronized void onMoved(Data data) {
    if (!data.isAffected) {
      markAffected(Set.of(data.content));
    }
  }

  /**
   * Records that an output of the shuffle has other rows than before. If the shuffle was complete,
   * executors can keep the old output's location, so later readers may get either version.
   */
  public synchronized void onChanged(Data shuffle, boolean wasComplete) {
    if (shuffle.isAffected && shuffle.isRead) {
      Content old = shuffle.content;
      replace(shuffle, old.version + 1, wasComplete ? Set.of(old) : old.inputs);
      shuffle.isRead = false;
      changed.add(shuffle.shuffle);
    }
  }

  /**
   * Reduces the history of a complete checkpoint to the versions of the shuffles that still exist
   * or have changed. The history of an iterative application would otherwise grow without a limit.
   */
  public synchronized void truncate(Data checkpoint, IntPredicate exists) {
    if (!checkpoint.isTruncated) {
      checkpoint.isTruncated = true;
      Map<List<Integer>, Content> versions = new HashMap<>();
      for (Content input : traverse(checkpoint.content.inputs, any -> true)) {
        int shuffle = input.data.shuffle;
        if (shuffle != NO_SHUFFLE && (changed.contains(shuffle) || exists.test(shuffle))) {
          versions.computeIfAbsent(
              List.of(shuffle, input.version),
              key -> new Content(new Data(shuffle), input.version, Set.of()));
        }
      }
      replace(checkpoint, 0, Set.copyOf(versions.values()));
    }
  }

  /** Returns a shuffle of which the data would combine two versions if it got these inputs. */
  public synchronized OptionalInt findConflict(Data data, Set<Content> inputs) {
    if (!changed.isEmpty()) {
      Map<Integer, Integer> versions = new HashMap<>();
      for (Content input : traverse(union(data.content.inputs, inputs), any -> true)) {
        int shuffle = input.data.shuffle;
        if (versions.computeIfAbsent(shuffle, key -> input.version) != input.version) {
          return OptionalInt.of(shuffle);
        }
      }
    }
    return OptionalInt.empty();
  }

  private void replace(Data data, int version, Set<Content> inputs) {
    data.content = new Content(data, version, inputs);
    revision++;
  }

  private static void markAffected(Set<Content> roots) {
    traverse(roots, content -> !content.data.isAffected)
        .forEach(content -> content.data.isAffected = true);
  }

  /** Returns the roots and their direct and indirect inputs, as far as the filter accepts them. */
  private static Set<Content> traverse(Collection<Content> roots, Predicate<Content> filter) {
    Set<Content> found = new HashSet<>();
    for (Deque<Content> next = new ArrayDeque<>(roots); !next.isEmpty(); ) {
      Content content = next.pop();
      if (filter.test(content) && found.add(content)) {
        next.addAll(content.inputs);
      }
    }
    return found;
  }

  private static Set<Content> union(Set<Content> first, Set<Content> second) {
    Set<Content> both = new HashSet<>(first);
    both.addAll(second);
    return Set.copyOf(both);
  }
}
