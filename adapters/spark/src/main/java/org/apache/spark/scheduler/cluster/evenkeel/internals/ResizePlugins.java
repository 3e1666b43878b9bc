package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.lang.reflect.Field;
import java.util.regex.Pattern;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkException;
import org.apache.spark.api.plugin.DriverPlugin;
import org.apache.spark.api.plugin.PluginContext;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;
import org.apache.spark.scheduler.cluster.evenkeel.common.Loggers;
import org.apache.spark.scheduler.cluster.evenkeel.common.Scala;
import org.slf4j.Logger;
import scala.Option;
import scala.Tuple3;
import scala.collection.Iterable;

/**
 * Spark's plugins that resize executors' memory and claims. They require Spark's own allocator, and disable themselves
 * before any allocator exists.
 */
@Patch(neededBy = Patch.Feature.ALLOCATOR, isOptional = true)
public final class ResizePlugins {
  private static final Logger LOG = Loggers.of(ResizePlugins.class);
  private static final Pattern NAME = Pattern.compile("org\\.apache\\.spark\\.scheduler\\.cluster\\.k8s\\.Executor(PVC)?ResizePlugin");

  /** A class of its own, so that {@link #enable} can catch the error of a missing field. */
  private static final class Plugins {
    static final Field CONTAINER = Members.field(SparkContext.class, "_plugins");
    static final Field LIST = Members.field(Members.type("org.apache.spark.internal.plugin.DriverPluginContainer"), "driverPlugins");
  }

  private ResizePlugins() {}

  /** Throws if one of the plugins is configured. */
  public static void checkAbsent(SparkConf conf) throws SparkException {
    if (isConfigured(conf)) {
      throw new SparkException("spark.plugins contains a resize plugin");
    }
  }

  private static boolean isConfigured(SparkConf conf) {
    return NAME.matcher(conf.get("spark.plugins", "") + "," + conf.get("spark.plugins.defaultList", "")).find();
  }

  /** Initializes the plugins again after a hand-over, when the settings name Spark's allocator. */
  public static void enable(CoarseGrainedSchedulerBackend backend) {
    if (!isConfigured(backend.conf())) {
      return;
    }
    try {
      SparkContext sc = Backends.scheduler(backend).sc();
      Object container = ((Option<?>) Members.get(Plugins.CONTAINER, sc)).get();
      for (Object item : Scala.toList((Iterable<?>) Members.get(Plugins.LIST, container))) {
        Tuple3<?, ?, ?> plugin = (Tuple3<?, ?, ?>) item;
        if (NAME.matcher((String) plugin._1()).matches()) {
          ((DriverPlugin) plugin._2()).init(sc, (PluginContext) plugin._3());
          LOG.info("Enabled {}", plugin._1());
        }
      }
    } catch (RuntimeException | LinkageError e) {
      LOG.warn("Cannot enable the resize plugins; remove spark.kubernetes.allocation.pods.allocator to use them", e);
    }
  }
}
