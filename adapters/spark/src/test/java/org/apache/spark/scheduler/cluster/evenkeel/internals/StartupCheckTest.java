package org.apache.spark.scheduler.cluster.evenkeel.internals;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.lang.reflect.Field;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests that the check finds a member that a patch names only in a string. */
final class StartupCheckTest {
  @Test
  void aMissingPrivateFieldIsFoundThroughTheClassesThatUseIt() {
    String user = "org/apache/spark/scheduler/cluster/evenkeel/internals/StartupCheckTest";
    assertEquals(
        "it lacks org.apache.spark.SparkContext.renamedInAFork",
        StartupCheck.problem(List.of(user), name -> name.endsWith("OutdatedPatch")));
    assertNull(StartupCheck.problem(List.of(user), name -> false));
  }

  static Field useThePatch() {
    return OutdatedPatch.FIELD;
  }
}
