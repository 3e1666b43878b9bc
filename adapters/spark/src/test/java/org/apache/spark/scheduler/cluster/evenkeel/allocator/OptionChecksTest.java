package org.apache.spark.scheduler.cluster.evenkeel.allocator;

import static org.apache.spark.scheduler.cluster.evenkeel.common.Fixtures.assertContains;
import static org.apache.spark.scheduler.cluster.evenkeel.common.Fixtures.conf;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.List;
import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.ProfileMemory;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.junit.jupiter.api.Test;

/** Tests that an option turns itself off on a build of Spark that lacks what it needs. */
final class OptionChecksTest {
  @Test
  void apacheSparkHasEverything() {
    assertNull(OptionChecks.ofRunningSpark().problem(OptionChecks.MEMORY));
    assertNull(OptionChecks.ofRunningSpark().problem(OptionChecks.DECOMMISSION));
    assertNull(OptionChecks.ofRunningSpark().problem(OptionChecks.REROUTE));
    assertNull(OptionChecks.ofRunningSpark().problem(OptionChecks.SCALE_IN));
  }

  @Test
  void decommissioningStaysOnWithoutRerouting() {
    SparkConf conf = conf(Policies.DECOMMISSION, "true");
    List<String> warnings = OptionChecks.apply(conf, classes -> classes == OptionChecks.REROUTE ? "it lacks a method" : null);
    assertContains(Policies.REROUTE + " is turned off", warnings.get(0));
    assertEquals(List.of(true, false), List.of(new Policies(conf).decommissions, new Policies(conf).reroutes));
  }

  @Test
  void onlyTheAffectedOptionIsTurnedOff() {
    for (List<String> affected : List.of(OptionChecks.MEMORY, OptionChecks.DECOMMISSION)) {
      SparkConf conf = conf(ProfileMemory.MAX_MEMORY, "4g").set(Policies.DECOMMISSION, "true");
      List<String> warnings = OptionChecks.apply(conf, classes -> classes == affected ? "it lacks a method" : null);
      boolean isMemory = affected == OptionChecks.MEMORY;
      assertEquals(1, warnings.size());
      assertContains((isMemory ? ProfileMemory.MAX_MEMORY : Policies.DECOMMISSION) + " is turned off", warnings.get(0));
      assertEquals(List.of(!isMemory, isMemory), List.of(new ProfileMemory(conf).isEnabled(), new Policies(conf).decommissions));
    }
  }

  @Test
  void optionsThatAreOffAreNotChecked() {
    assertEquals(List.of(), OptionChecks.apply(conf(), classes -> "it lacks a method"));
  }
}
