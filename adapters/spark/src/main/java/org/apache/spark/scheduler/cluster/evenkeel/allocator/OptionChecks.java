package org.apache.spark.scheduler.cluster.evenkeel.allocator;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.apache.spark.SparkConf;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.Fallback;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.pods.ProfileMemory;
import org.apache.spark.scheduler.cluster.evenkeel.common.Policies;
import org.apache.spark.scheduler.cluster.evenkeel.common.Settings;
import org.apache.spark.scheduler.cluster.evenkeel.internals.StartupCheck;

/**
 * Validates the allocator's settings, and turns off the options that need internals which this
 * build of Spark lacks, as a fork may.
 */
final class OptionChecks {
  private static final String ROOT = "org/apache/spark/scheduler/cluster/evenkeel/";
  private static final String CONTEXT = "allocator/actions/Context";

  /** Where the check of each option starts. It covers everything that those classes lead to. */
  static final List<String> MEMORY = List.of(CONTEXT, "allocator/actions/MemoryGrowth");

  static final List<String> DECOMMISSION =
      List.of(
          CONTEXT,
          "allocator/actions/Decommissioner",
          "allocator/pods/HookAdmission",
          "internals/MigrationGuards");
  static final List<String> REROUTE = List.of("agent/Agent", "agent/Agents");
  static final List<String> SCALE_IN = List.of("allocator/actions/ScaleIn");

  /** Code that runs without any option, or that cannot use Spark, needs no check here. */
  private static final Pattern UNCHECKED =
      Pattern.compile(
          ROOT
              + "(common/(?!RunningTasks|Jobs)|agent/|allocator/(view|scalein|departure|memory|report)/|allocator/pods/(?!AdmittedPods)).*");

  /** Returns what Spark lacks for the classes with these paths, or null. */
  interface Check {
    String problem(List<String> classes);
  }

  private OptionChecks() {}

  /** Throws an {@link InvalidSettingException} if a setting is unknown or has an invalid value. */
  static void validate(SparkConf conf) {
    List<String> unknown = Settings.unknown(conf);
    if (!unknown.isEmpty()) {
      throw new InvalidSettingException("Unknown setting " + String.join(", ", unknown));
    }
    try {
      new Policies(conf);
      new Fallback(conf);
      ProfileMemory.parseMax(conf);
    } catch (IllegalArgumentException e) {
      throw new InvalidSettingException(e.getMessage());
    }
  }

  /** Changes the settings, and returns a warning for each option that it has turned off. */
  static List<String> apply(SparkConf conf, Check check) {
    List<String> warnings = new ArrayList<>();
    String problem = conf.contains(ProfileMemory.MAX_MEMORY) ? check.problem(MEMORY) : null;
    if (problem != null) {
      conf.remove(ProfileMemory.MAX_MEMORY);
      warnings.add(describe(ProfileMemory.MAX_MEMORY, problem));
    }
    problem = new Policies(conf).decommissions ? check.problem(DECOMMISSION) : null;
    if (problem != null) {
      conf.set(Policies.DECOMMISSION, "false");
      warnings.add(describe(Policies.DECOMMISSION, problem));
    }
    problem = new Policies(conf).reroutes ? check.problem(REROUTE) : null;
    if (problem != null) {
      conf.set(Policies.REROUTE, "false");
      warnings.add(describe(Policies.REROUTE, problem));
    }
    problem = new Policies(conf).scalesIn ? check.problem(SCALE_IN) : null;
    if (problem != null) {
      conf.set(Policies.SCALE_IN, "false");
      warnings.add(describe(Policies.SCALE_IN, problem));
    }
    return warnings;
  }

  private static String describe(String setting, String problem) {
    return setting
        + " is turned off, because this build of Spark differs from Apache's: "
        + problem;
  }

  /** Checks against the running Spark. It skips the classes that have passed, and adds to them. */
  static String problem(List<String> classes, Set<String> passed) {
    Set<String> reached = new HashSet<>();
    classes.forEach(name -> reached.add(ROOT + name));
    reached.removeAll(passed);
    String problem =
        StartupCheck.problem(
            List.copyOf(reached),
            name -> {
              boolean isAgent = classes == REROUTE && name.startsWith(ROOT + "agent/");
              boolean isFollowed =
                  (isAgent || !UNCHECKED.matcher(name).matches()) && !passed.contains(name);
              if (isFollowed) {
                reached.add(name);
              }
              return isFollowed;
            });
    if (problem == null) {
      passed.addAll(reached);
    }
    return problem;
  }

  static Check ofRunningSpark() {
    Set<String> passed = new HashSet<>();
    return classes -> problem(classes, passed);
  }
}
