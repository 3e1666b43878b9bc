package org.apache.spark.scheduler.cluster.evenkeel.common;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.OptionalInt;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.spark.scheduler.cluster.evenkeel.common.Lineage.Content;
import org.apache.spark.scheduler.cluster.evenkeel.common.Lineage.Data;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests a chain of three shuffles, of which the second one changes. */
final class LineageTest {
  private final Lineage lineage = new Lineage();
  private final Data source = new Data(0);
  private final Data random = new Data(1);
  private final Data derived = new Data(2);

  @BeforeEach
  void computeTheChain() {
    compute(random, source);
    compute(derived, random);
  }

  @Test
  void aChangeCountsOnlyIfTheShuffleOrDataFromItHasMoved() {
    lineage.onMoved(source);
    lineage.onChanged(random, false);
    assertFalse(conflicts(derived, random));
    assertEquals(0, lineage.revision());

    lineage.onMoved(derived);
    assertFalse(conflicts(derived, random), "a later move has not caused the change");
    lineage.onChanged(random, false);
    assertEquals(OptionalInt.of(1), lineage.findConflict(derived, read(random)));
    assertNotEquals(0, lineage.revision());
  }

  @Test
  void aMoveThatPrecedesItsTasksResultAffectsTheInputs() {
    Data late = new Data(3);
    lineage.onMoved(late);
    compute(late, derived);
    lineage.onChanged(random, false);
    assertTrue(conflicts(derived, random));
  }

  @Test
  void dataThatIsComputedAgainAsAWholeHasNoConflict() {
    moveAndChange();
    lineage.clear(derived);
    assertFalse(conflicts(derived, random));
  }

  @Test
  void eachVersionIsRightByItself() {
    moveAndChange();
    Data sibling = new Data(3);
    compute(sibling, random);
    assertFalse(conflicts(new Data(), derived));
    assertFalse(conflicts(new Data(), sibling, source));
    assertTrue(conflicts(new Data(), derived, sibling));
  }

  @Test
  void aConflictReachesLaterReadersButNotEarlierOnes() {
    Data earlier = new Data();
    compute(earlier, derived);
    moveAndChange();
    compute(derived, random);
    Data later = new Data();
    compute(later, derived);
    assertFalse(conflicts(new Data(), earlier));
    assertTrue(conflicts(new Data(), later));
  }

  @Test
  void theReadersOfAShuffleThatChangedWhileItWasCompleteCanGetBothVersions() {
    lineage.onMoved(derived);
    lineage.onChanged(derived, true);
    assertFalse(conflicts(new Data(), derived), "no task knows the old location");
    lineage.onChanged(derived, true);
    assertTrue(conflicts(new Data(), derived));
  }

  @Test
  void aCheckpointKeepsOnlyTheVersionsOfExistingShuffles() {
    Data kept = new Data();
    Data forgotten = new Data();
    compute(kept, derived);
    compute(forgotten, derived);
    lineage.truncate(kept, shuffle -> shuffle == 1);
    lineage.truncate(forgotten, shuffle -> shuffle == 2);
    moveAndChange();
    assertTrue(conflicts(new Data(), kept, random));
    assertFalse(conflicts(new Data(), forgotten, random));
  }

  @Test
  void checkpointsKeepTheVersionsOfAChangedShuffleThatIsGone() {
    Data before = new Data();
    Data after = new Data();
    compute(before, random);
    moveAndChange();
    compute(after, random);
    lineage.truncate(before, shuffle -> false);
    lineage.truncate(after, shuffle -> false);
    assertTrue(conflicts(new Data(), before, after));
  }

  @Test
  void theHistoryOfCheckpointsThatDependOnEachOtherDoesNotGrow() {
    Data[] latest = {derived, derived};
    for (int round = 0; round < 100; round++) {
      Data checkpoint = new Data();
      lineage.add(checkpoint, read(latest));
      AtomicInteger entries = new AtomicInteger();
      lineage.truncate(checkpoint, shuffle -> entries.incrementAndGet() > 0);
      assertTrue(entries.get() <= 6, "each of the two inputs has three shuffles");
      latest[round % 2] = checkpoint;
    }
    moveAndChange();
    assertTrue(conflicts(new Data(), latest[0], random));
  }

  @Test
  void theLossOfACheckpointRepeatsNoShuffle() {
    Data checkpoint = new Data();
    compute(checkpoint, derived);
    lineage.truncate(checkpoint, shuffle -> true);
    lineage.onMoved(checkpoint);
    lineage.onChanged(random, false);
    assertFalse(conflicts(derived, random));
  }

  private void moveAndChange() {
    lineage.onMoved(random);
    lineage.onChanged(random, false);
  }

  private void compute(Data data, Data input) {
    lineage.add(data, read(input));
  }

  private boolean conflicts(Data data, Data... inputs) {
    return lineage.findConflict(data, read(inputs)).isPresent();
  }

  private Set<Content> read(Data... inputs) {
    return Stream.of(inputs).map(lineage::read).collect(Collectors.toSet());
  }
}
