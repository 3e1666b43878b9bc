package org.apache.spark.scheduler.cluster.evenkeel.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which data a changed shuffle invalidates. */
final class LineageTest {
  private final Lineage lineage = new Lineage();

  /** Shuffle 9 feeds 2 and 3, which join in 1. Shuffle 5 is unrelated. */
  @BeforeEach
  void runJobs() {
    run(9);
    run(5);
    run(2, 9);
    run(3, 9, 5);
    run(1, 2, 3);
    lineage.addRdd(20, Set.of(2));
    lineage.addRdd(50, Set.of(5));
    lineage.addRdd(90, Set.of(9));
  }

  private void run(int shuffle, Integer... inputs) {
    lineage.addReader(Set.of(inputs));
    lineage.addShuffle(shuffle, Set.of(inputs));
  }

  @Test
  void aChangeReachesAllDescendantsAndNothingElse() {
    Lineage.Derived derived = lineage.onChanged(9);
    assertEquals(Set.of(1, 2, 3), derived.shuffles);
    assertEquals(Set.of(20, 90), derived.rdds);
  }

  @Test
  void discardedDataCountsOnlyAfterItIsComputedAgain() {
    lineage.onChanged(9);
    assertNull(lineage.onChanged(9));
    assertNull(lineage.onChanged(2));
    run(2, 9);
    Lineage.Derived derived = lineage.onChanged(9);
    assertEquals(Set.of(2), derived.shuffles);
    assertEquals(Set.of(), derived.rdds);
  }

  @Test
  void aResultStageIsAReaderWithoutData() {
    assertNull(lineage.onChanged(1));
    lineage.addReader(Set.of(1));
    assertEquals(Set.of(), lineage.onChanged(1).shuffles);
  }

  @Test
  void dataThatWasCleanedUpIsForgotten() {
    lineage.removeShuffle(1);
    lineage.removeRdd(20);
    Lineage.Derived derived = lineage.onChanged(2);
    assertEquals(Set.of(), derived.shuffles);
    assertEquals(Set.of(), derived.rdds);
  }
}
