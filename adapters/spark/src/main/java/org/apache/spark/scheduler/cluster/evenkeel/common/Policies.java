package org.apache.spark.scheduler.cluster.evenkeel.common;

import java.time.Duration;
import org.apache.spark.SparkConf;

/**
 * The {@code spark.evenkeel.*} settings for behavior that Spark's own allocator lacks. {@link Settings} describes each.
 * A zero count or duration turns its policy off.
 */
public final class Policies {
  public static final String PREFIX = "spark.evenkeel.";
  static final String MAX_FREE_RETRIES = PREFIX + "maxFreeRetries";
  static final String AVOID_FAILING_NODES = PREFIX + "avoidFailingNodes";
  static final String BACKOFF_AFTER = PREFIX + "backoffAfter";
  public static final String DECOMMISSION = PREFIX + "decommission.enabled";
  public static final String GRACE_PERIOD = PREFIX + "decommission.gracePeriod";
  public static final String ON_SIGNAL = PREFIX + "decommission.onSignal";
  public static final String REROUTE = PREFIX + "decommission.reroute";
  public static final String MOVE_OBJECTS = PREFIX + "decommission.moveObjects";
  public static final String SCALE_IN = PREFIX + "scaleIn.enabled";
  private static final Duration MIN_RETRY_DELAY = Duration.ofSeconds(1);

  /** Whether Evenkeel runs as the allocator of a {@code k8s://} application, rather than as its master. */
  final boolean isAllocator;
  final int maxFreeRetries;
  public final boolean ignoresNodeLosses;
  public final boolean discountsFailures;
  public final boolean avoidsFailingNodes;
  public final boolean drainsDisrupted;
  public final boolean decommissions;
  /** Whether executors can also decommission themselves. {@code DecommissionSetup} derives the default. */
  public final boolean decommissionsOnSignal;
  public final Duration decommissionGracePeriod;
  public final boolean reroutes;
  public final boolean movesObjects;
  public final boolean scalesIn;
  public final boolean replacesEarly;
  public final boolean createsConcurrently;
  public final boolean logsExecutorOutput;
  final boolean abortsJobs;
  public final int backoffAfter;
  public final Duration containerErrorTimeout;
  public final Duration maxRetryDelay;
  /** Null unless set, because the default depends on the pod. */
  public final Duration startTimeout;
  /** Null unless set, because the default depends on the pod. */
  public final Duration podRefreshInterval;

  /** Throws an IllegalArgumentException that names the setting if a value is invalid. */
  public Policies(SparkConf conf) {
    isAllocator = conf.get("spark.master", "").startsWith("k8s:");
    // An application that forbids retries may have tasks that are not idempotent.
    maxFreeRetries = count(conf, MAX_FREE_RETRIES, conf.getInt("spark.task.maxFailures", 4) > 1 ? 3 : 0);
    ignoresNodeLosses = conf.getBoolean(PREFIX + "ignoreNodeLosses", true);
    discountsFailures = conf.getBoolean(PREFIX + "discountFailures", true);
    avoidsFailingNodes = conf.getBoolean(AVOID_FAILING_NODES, true);
    drainsDisrupted = conf.getBoolean(PREFIX + "drainDisrupted", true);
    boolean wantsScaleIn = conf.getBoolean(SCALE_IN, false) && conf.getBoolean("spark.dynamicAllocation.enabled", false);
    decommissions = conf.getBoolean(DECOMMISSION, wantsScaleIn) && isAllocator && drainsDisrupted;
    scalesIn = wantsScaleIn && decommissions;
    reroutes = conf.getBoolean(REROUTE, true) && decommissions;
    movesObjects = conf.getBoolean(MOVE_OBJECTS, false);
    decommissionsOnSignal = conf.getBoolean(ON_SIGNAL, false) && decommissions;
    decommissionGracePeriod = positiveDuration(conf, GRACE_PERIOD, "2m");
    replacesEarly = conf.getBoolean(PREFIX + "replaceEarly", true);
    createsConcurrently = conf.getBoolean(PREFIX + "concurrentCreates", true);
    logsExecutorOutput = conf.getBoolean(PREFIX + "logExecutorOutput", true);
    abortsJobs = conf.getBoolean(PREFIX + "abortJobs", !isAllocator);
    backoffAfter = count(conf, BACKOFF_AFTER, 0);
    containerErrorTimeout = duration(conf, PREFIX + "containerErrorTimeout", Duration.ofMinutes(2));
    maxRetryDelay = duration(conf, PREFIX + "maxRetryDelay", Duration.ofSeconds(2));
    startTimeout = duration(conf, PREFIX + "startTimeout", null);
    podRefreshInterval = duration(conf, PREFIX + "podRefreshInterval", null);
    if (maxRetryDelay.compareTo(MIN_RETRY_DELAY) < 0) {
      throw new IllegalArgumentException(PREFIX + "maxRetryDelay must be at least 1s");
    }
  }

  private static int count(SparkConf conf, String key, int fallback) {
    return (int) checkNotNegative(key, conf.getInt(key, fallback));
  }

  private static Duration duration(SparkConf conf, String key, Duration fallback) {
    return conf.contains(key) ? Duration.ofSeconds(checkNotNegative(key, conf.getTimeAsSeconds(key))) : fallback;
  }

  /** Reads a duration that cannot be turned off. */
  public static Duration positiveDuration(SparkConf conf, String key, String fallback) {
    Duration duration = Duration.ofSeconds(conf.getTimeAsSeconds(key, fallback));
    if (duration.toSeconds() < 1 || duration.toDays() > 365) {
      throw new IllegalArgumentException(key + " must be between 1s and 365d");
    }
    return duration;
  }

  private static long checkNotNegative(String key, long value) {
    if (value < 0) {
      throw new IllegalArgumentException(key + " must not be negative");
    }
    return value;
  }
}
