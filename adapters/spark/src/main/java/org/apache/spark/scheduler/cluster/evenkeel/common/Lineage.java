package org.apache.spark.scheduler.cluster.evenkeel.common;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Records from which shuffles each shuffle and each cached RDD was computed. Spark's stages have
 * that information too, but they end with their job, while the data stays. Any thread may use this
 * class.
 */
public final class Lineage {
  /** The data that was computed from a shuffle, directly or through other shuffles. */
  public static final class Derived {
    public final Set<Integer> shuffles = new TreeSet<>();
    public final Set<Integer> rdds = new TreeSet<>();
  }

  // Unlike a hash table, a tree returns its memory when entries are removed.
  private final Map<Integer, Set<Integer>> shuffleInputs = new TreeMap<>();
  private final Map<Integer, Set<Integer>> rddInputs = new TreeMap<>();

  /** The shuffles that a stage has read since their last change. */
  private final Set<Integer> read = new TreeSet<>();

  public synchronized void addReader(Set<Integer> inputs) {
    read.addAll(inputs);
  }

  /** Returns whether the shuffle is new. */
  public synchronized boolean addShuffle(int shuffle, Set<Integer> inputs) {
    return shuffleInputs.put(shuffle, inputs) == null;
  }

  /** Returns whether the RDD is new. */
  public synchronized boolean addRdd(int rdd, Set<Integer> inputs) {
    return rddInputs.put(rdd, inputs) == null;
  }

  public synchronized void removeShuffle(int shuffle) {
    shuffleInputs.remove(shuffle);
    read.remove(shuffle);
  }

  public synchronized void removeRdd(int rdd) {
    rddInputs.remove(rdd);
  }

  /**
   * Records that the shuffle's rows have changed, and returns the data that the caller must
   * discard. Returns null if no stage has read the earlier rows, so only the first of many changed
   * outputs has a cost.
   */
  public synchronized Derived onChanged(int shuffle) {
    if (!read.remove(shuffle)) {
      return null;
    }
    Map<Integer, List<Integer>> readers = new HashMap<>();
    shuffleInputs.forEach(
        (reader, inputs) ->
            inputs.forEach(
                input -> readers.computeIfAbsent(input, key -> new ArrayList<>()).add(reader)));
    Derived derived = new Derived();
    for (Deque<Integer> next = new ArrayDeque<>(List.of(shuffle)); !next.isEmpty(); ) {
      for (int reader : readers.getOrDefault(next.pop(), List.of())) {
        if (derived.shuffles.add(reader)) {
          next.push(reader);
        }
      }
    }
    rddInputs.forEach(
        (rdd, inputs) -> {
          if (inputs.contains(shuffle) || !Collections.disjoint(derived.shuffles, inputs)) {
            derived.rdds.add(rdd);
          }
        });
    read.removeAll(derived.shuffles);
    derived.shuffles.forEach(discarded -> shuffleInputs.put(discarded, Set.of()));
    derived.rdds.forEach(discarded -> rddInputs.put(discarded, Set.of()));
    return derived;
  }
}
