package org.apache.spark.scheduler.cluster.evenkeel.allocator;

import static org.junit.jupiter.api.Assertions.assertNull;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.spark.scheduler.cluster.evenkeel.internals.Patch;

/** Shows other tests which classes the {@link OptionChecks} cover. */
public final class StartupChecks {
  private StartupChecks() {}

  public static Map<Patch.Feature, Set<String>> classesByFeature() {
    return Map.of(
        Patch.Feature.MAX_MEMORY, checked(OptionChecks.MEMORY),
        Patch.Feature.DECOMMISSION, checked(OptionChecks.DECOMMISSION),
        Patch.Feature.REROUTE, checked(OptionChecks.REROUTE),
        Patch.Feature.SCALE_IN, checked(OptionChecks.SCALE_IN));
  }

  private static Set<String> checked(List<String> roots) {
    Set<String> passed = new HashSet<>();
    assertNull(OptionChecks.problem(roots, passed));
    return passed;
  }
}
