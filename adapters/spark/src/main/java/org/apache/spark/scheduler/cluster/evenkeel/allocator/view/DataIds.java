package org.apache.spark.scheduler.cluster.evenkeel.allocator.view;

import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** An immutable set of shuffles and cached RDDs. */
public final class DataIds {
  public static final DataIds NONE = new DataIds(Set.of(), Set.of());

  public final Set<Integer> shuffles;
  public final Set<Integer> rdds;

  public DataIds(Set<Integer> shuffles, Set<Integer> rdds) {
    this.shuffles = Set.copyOf(shuffles);
    this.rdds = Set.copyOf(rdds);
  }

  public boolean isEmpty() {
    return shuffles.isEmpty() && rdds.isEmpty();
  }

  public boolean overlaps(DataIds other) {
    return shuffles.stream().anyMatch(other.shuffles::contains)
        || rdds.stream().anyMatch(other.rdds::contains);
  }

  public DataIds union(DataIds other) {
    return new DataIds(union(shuffles, other.shuffles), union(rdds, other.rdds));
  }

  public DataIds intersection(DataIds other) {
    return new DataIds(intersection(shuffles, other.shuffles), intersection(rdds, other.rdds));
  }

  private static Set<Integer> union(Set<Integer> first, Set<Integer> second) {
    return Stream.concat(first.stream(), second.stream()).collect(Collectors.toSet());
  }

  private static Set<Integer> intersection(Set<Integer> first, Set<Integer> second) {
    return first.stream().filter(second::contains).collect(Collectors.toSet());
  }
}
