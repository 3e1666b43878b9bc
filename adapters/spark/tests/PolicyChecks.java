package org.apache.spark.scheduler.cluster.evenkeel;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.SocketException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.apache.spark.ExceptionFailure;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkException;
import org.apache.spark.scheduler.ExecutorExited;
import org.apache.spark.scheduler.ExecutorLossReason;
import org.apache.spark.scheduler.cluster.evenkeel.ProfileMemory.Shortage;
import org.apache.spark.util.ManualClock;
import scala.collection.immutable.Nil$;

/** Unit tests of the allocator's policies, which need no SparkContext. Each method whose name starts with "test" is one. */
public final class PolicyChecks {
  private static final int LIMIT = 6;
  private static final String EVICTION = "'cause': 'evicted', 'end': {'name': 'node_pressure', 'by': 'node', 'says': 'its node ran low'},"
      + "'evidence': {'phase': 'Failed', 'exit_code': 137, 'message': 'The node was low on resource: memory. '}";
  private static final String REJECTION = "'cause': {'create_rejected': {'reason': 'forbidden'}}, 'evidence': {'message': 'not\\nsigned'}";

  /** Prints one line per test, and exits with 1 if any has failed. */
  public static void main(String[] args) throws IllegalAccessException {
    boolean hasFailed = false;
    for (Method method : PolicyChecks.class.getDeclaredMethods()) {
      if (method.getName().startsWith("test")) {
        try {
          method.invoke(null);
          System.out.println("ok " + method.getName());
        } catch (InvocationTargetException e) {
          hasFailed = true;
          e.getCause().printStackTrace(System.out);
        }
      }
    }
    System.exit(hasFailed ? 1 : 0);
  }

  static void testEveryExitIsChargedAsBySpark() {
    for (int code : List.of(1, 50, 52, 53, 56, 58, 134, 137, 143)) {
      ExecutorLoss loss = loss(crash(code, ""));
      assertEquals(true, isCharged(loss.reasonForAllocator(0, 3)));
      assertEquals(true, loss.isFailure);
      assertEquals(!List.of(53, 56, 58).contains(code), isCharged(loss.reasonForMaster(true)));
    }
  }

  static void testNodeLossesAreFreeUpToTheBound() {
    ExecutorLoss loss = loss(EVICTION);
    assertEquals(false, isCharged(loss.reasonForAllocator(3, 3)));
    assertEquals(true, isCharged(loss.reasonForAllocator(4, 3)));
    assertEquals(true, isCharged(loss.reasonForAllocator(1, 0)));
  }

  static void testDeletedPodsAreAlwaysFree() {
    for (String notice : List.of("'cause': 'deleted_by_other'",
        "'cause': 'preempted', 'end': {'name': 'preempted', 'by': 'cluster'}, 'evidence': {'phase': 'Running'}",
        "'cause': 'node_lost', 'end': {'name': 'node_silent', 'by': 'node'}, 'evidence': {'phase': 'Running'}")) {
      assertEquals(false, isCharged(loss(notice).reasonForAllocator(9, 0)));
    }
  }

  static void testOnlyTheClustersMessageReachesTheLossReason() {
    assertContains(true, "low on resource: memory", loss(EVICTION).reasonForAllocator(1, 3).message());
    ExecutorLoss crash = loss(crash(1, "reading ROOM_BOOKINGS"));
    assertContains(false, "OOM", crash.reasonForAllocator(0, 3).message());
    assertEquals("reading ROOM_BOOKINGS", crash.output);
    // A disruption condition without a message leaves the container's output in the notice.
    String drained = "'cause': 'evicted', 'evidence': {'disruption': 'Other', 'exit_code': 143, 'message': 'BLOOM filter\\n'}";
    assertContains(false, "OOM", loss(drained).reasonForAllocator(0, 3).message());
    assertEquals("create rejected (forbidden): not\nsigned", loss(REJECTION).withOutput());
  }

  static void testPossibleMemoryErrorsStartRecoveryMode() {
    for (String notice : List.of(crash(52, ""), crash(137, ""), "'cause': 'oom_killed'")) {
      assertContains(true, "OOM", loss(notice).reasonForAllocator(0, 3).message());
    }
    assertContains(false, "OOM", loss(EVICTION).reasonForAllocator(3, 3).message());
    assertContains(true, "OOM", loss(EVICTION).reasonForAllocator(4, 3).message());
  }

  static void testLossesForLackOfMemoryAreRecognized() {
    assertEquals(Shortage.HEAP, loss(crash(52, "")).shortage());
    assertEquals(Shortage.HEAP, loss(crash(3, "Terminating due to java.lang.OutOfMemoryError: Java heap space")).shortage());
    assertEquals(Shortage.HEAP, loss("'cause': 'oom_killed', 'evidence': {'exit_code': 52}").shortage());
    assertEquals(Shortage.CONTAINER, loss("'cause': 'oom_killed', 'evidence': {'exit_code': 137}").shortage());
    for (String notice : List.of(crash(3, "bad input"), crash(137, ""), EVICTION)) {
      assertEquals(null, loss(notice).shortage());
    }
  }

  static void testTaskFailuresForLackOfMemoryAreRecognized() {
    assertEquals(Shortage.HEAP, shortage(new RuntimeException("write failed", new OutOfMemoryError("Java heap space"))));
    assertEquals(Shortage.CONTAINER, shortage(new SparkException("Python worker exited unexpectedly (crashed)")));
    assertEquals(Shortage.CONTAINER, shortage(connectionReset("org.apache.spark.api.python.PythonRunner$$anon$3")));
    assertEquals(null, shortage(connectionReset("com.example.StorageClient")));
    assertEquals(null, shortage(new IllegalArgumentException("cannot parse: java.lang.OutOfMemoryError")));
  }

  static void testMaxMemoryMustBeASizeThatHoldsThePod() {
    for (String value : List.of("lots", "0", "-1g", "1.5g", "895")) {
      String error = "";
      try {
        new ProfileMemory(conf(ProfileMemory.MAX_MEMORY, value)).configure(0, group());
      } catch (IllegalArgumentException e) {
        error = e.getMessage();
      }
      assertContains(true, ProfileMemory.MAX_MEMORY, error);
    }
    // Another profile keeps its size, and without the setting the group is unchanged.
    ObjectNode other = new ProfileMemory(conf(ProfileMemory.MAX_MEMORY, "895")).configure(1, group());
    assertEquals("896Mi", other.at("/more_memory/max").asText());
    assertEquals(group(), new ProfileMemory(conf()).configure(0, group()));
  }

  static void testSuggestedSettingsGiveTheGrownSize() {
    SparkConf conf = conf(ProfileMemory.MAX_MEMORY, "4g").set("spark.memory.offHeap.enabled", "true").set("spark.memory.offHeap.size", "100m");
    ProfileMemory memory = new ProfileMemory(conf);
    memory.configure(0, group());
    MemorySize small = memory.configured(0);
    assertEquals(Map.of(), memory.suggestedSettings());
    // Two failures at one size are one increase.
    for (Shortage shortage : List.of(Shortage.CONTAINER, Shortage.CONTAINER, Shortage.HEAP, Shortage.HEAP)) {
      assertEquals(true, memory.grow(0, small, shortage));
    }
    assertEquals(Map.of("spark.executor.memory", "768m", "spark.executor.memoryOverhead", "732m"), memory.suggestedSettings());
    JsonNode spec = memory.configure(0, group()).at("/template/spec");
    assertEquals("1600Mi", spec.at("/containers/1/resources/limits/memory").asText());
    assertEquals("1728Mi", spec.at("/resources/limits/memory").asText());
  }

  static void testOutputIsRedacted() {
    Redactor redactor = new Redactor(conf("spark.redaction.string.regex", "card \\d+"));
    ExecutorLoss loss = new ExecutorLoss(json(crash(1, "url?Password=hunter2\\nbad card 4111")), null, true, redactor);
    assertEquals("*********(redacted)\nbad *********(redacted)", loss.output);
  }

  static void testRejectionsCountEveryOtherRoundAndOnlyWhereSparkCountsThem() {
    assertEquals(-1L, msUntilExit(conf(), false, loss(REJECTION), 3, 1, 10));
    assertEquals(14_000L, msUntilExit(conf(), true, loss(REJECTION), 3, 100, 10));
    assertEquals(-1L, msUntilExit(conf(), true, loss("'cause': {'create_rejected': {'reason': 'name_taken'}}"), 3, 1, 10));
  }

  /** Compares with the slowest that Spark's allocator can be: it starts one round late, and loses another in each cycle. */
  static void testAFaultNeverEndsTheApplicationEarlierThanUnderSpark() {
    for (int runTimeMs : List.of(100, 1000, 2000, 7000)) {
      for (int pods : List.of(1, 2, 3, 7, 500)) {
        // Executors that can't be scheduled are missing too, but don't fail.
        for (int unschedulable : runTimeMs < 1000 ? List.of(0) : List.of(0, 100)) {
          long exitMs = msUntilExit(conf(), false, failedStart(runTimeMs), pods + unschedulable, pods, runTimeMs, 300_000);
          long sparkMs = 1000 + (LIMIT / pods) * (runTimeMs + 1000L);
          if (exitMs < sparkMs || exitMs > 3 * (sparkMs + runTimeMs)) {
            throw new AssertionError(pods + " pods of " + runTimeMs + " ms: exit after " + exitMs + " ms, under Spark " + sparkMs + " ms");
          }
        }
      }
    }
  }

  static void testFailedStartsCountNoFasterThanSparksBatches() {
    long exitMs = msUntilExit(conf("spark.kubernetes.allocation.batch.size", "1"), false, failedStart(100), 500, 500, 100);
    assertEquals(true, exitMs >= 6000 && exitMs <= 8000);
  }

  static void testShortFaultsDoNotAddUp() {
    for (ExecutorLoss loss : List.of(loss(REJECTION), failedStart(2000))) {
      ManualClock clock = new ManualClock(0);
      FailureLimit limit = new FailureLimit(conf("spark.executor.maxNumFailures", "1"), clock, () -> true, false);
      for (int fault = 0; fault < 100; fault++, clock.advance(60_000)) {
        assertEquals(false, limit.isExceededBy(loss, () -> 2));
        clock.advance(1000);
        assertEquals(false, limit.isExceededBy(loss, () -> 2));
        limit.onRegistered();
      }
    }
  }

  static void testEarlyReplacementsDoNotCount() {
    assertEquals(-1L, msUntilExit(conf(), true, loss(REJECTION), 0, 1, 1000));
    assertEquals(-1L, msUntilExit(conf(), true, failedStart(1000), 0, 1, 1000));
  }

  static void testTheDiscountCanBeTurnedOff() {
    assertEquals(0L, msUntilExit(conf("spark.evenkeel.discountFailures", "false"), false, failedStart(100), 7, 7, 100));
  }

  static void testWhereSparkOverlooksFailuresOnlyAnApplicationWithoutProgressEnds() {
    // The period of the crashes, whether tasks succeed in between, and the time of the exit.
    for (long[] row : new long[][] {{1000, 0, 66_000}, {30_000, 0, 360_000}, {30_000, 1, -1}}) {
      ManualClock clock = new ManualClock(0);
      FailureLimit limit = new FailureLimit(conf("spark.executor.maxNumFailures", String.valueOf(LIMIT)), clock, () -> false, true);
      long exitMs = -1;
      for (; exitMs < 0 && clock.getTimeMillis() < 3_600_000; clock.advance(row[0])) {
        exitMs = limit.isExceededBy(loss(crash(1, "")), () -> 1) ? clock.getTimeMillis() : -1;
        if (row[1] == 1) {
          limit.onTaskSucceeded();
        }
      }
      assertEquals(row[2], exitMs);
    }
  }

  static void testFailuresOfRegisteredExecutorsAllCount() {
    assertEquals(0L, msUntilExit(conf(), false, loss(crash(1, "")), 1, 7, 10));
  }

  static void testFailuresExpireWithTheValidityInterval() {
    assertEquals(-1L, msUntilExit(conf("spark.executor.failuresValidityInterval", "5s"), false, loss(crash(1, "")), 1, 1, 1000));
  }

  static void testNodeLossesCountOnlyOnRequest() {
    assertEquals(-1L, msUntilExit(conf(), false, loss(EVICTION), 1, 1, 1000));
    assertEquals(6000L, msUntilExit(conf("spark.evenkeel.ignoreNodeLosses", "false"), false, loss(EVICTION), 1, 1, 1000));
  }

  static void testOldLossReasonsAreDropped() {
    LostExecutors lost = new LostExecutors();
    for (int id = 1; id <= 50_000; id++) {
      assertEquals(true, lost.add(String.valueOf(id), "reason " + id));
    }
    assertEquals("reason 50000", lost.reason("50000"));
    assertEquals("the executor has ended", lost.reason("1"));
    assertEquals(false, lost.add("1", "again"));
    assertEquals(null, lost.reason("50001"));
    assertEquals(false, lost.contains("driver"));
  }

  static void testAProblemIsExplainedOnceUntilItClears() {
    Shortfall shortfall = new Shortfall();
    String quota = "'unmet': {'quota': {'says': [{'says': 'pod app-%d exceeded quota'}]}}";
    assertEquals(List.of(), shortfall.update(json(String.format(quota, 1)), 0));
    assertEquals(List.of("quota: pod app-2 exceeded quota"), shortfall.update(json(String.format(quota, 2)), 10_000));
    assertEquals(List.of(), shortfall.update(json(String.format(quota, 30)), 20_000));
    shortfall.update(json("'unmet': {}"), 30_000);
    shortfall.update(json(String.format(quota, 31)), 40_000);
    assertEquals(1, shortfall.update(json(String.format(quota, 32)), 50_000).size());
  }

  static void testSilentlyPendingPodsAreExplainedUnlessTheyProgress() {
    for (String reason : List.of("waiting_for_schedule", "starting", "waiting_for_registration")) {
      Shortfall stuck = new Shortfall();
      Shortfall progressing = new Shortfall();
      String status = "'unmet': {'" + reason + "': {'executors': %d}}";
      for (int poll = 0; poll < 6; poll++) {
        assertEquals(poll == 3 ? 1 : 0, stuck.update(json(String.format(status, 9)), poll * 10_000).size());
        assertEquals(List.of(), progressing.update(json(String.format(status, 9 - poll)), poll * 10_000));
      }
    }
  }

  static void testMetricsSumAllProfiles() {
    FleetSource source = new FleetSource();
    String group = "{'desired': 5, 'current': 2, 'ready': 1, 'by_class': {'running': 1, 'created': 1},"
        + "'unmet': {'quota': {'executors': 3}, 'throttled': {'executors': 0}}}";
    source.update(json("'executors': " + group + ", 'profile-1': " + group));
    source.onLoss(loss(EVICTION));
    var gauges = source.metricRegistry().getGauges();
    assertEquals(10L, gauges.get("executors.target").getValue());
    assertEquals(2L, gauges.get("executors.pending").getValue());
    assertEquals(6L, gauges.get("shortfall.quota").getValue());
    assertEquals(6L, gauges.get("shortfall.throttled").getValue());
    assertEquals(1L, source.metricRegistry().counter("losses.evicted").getCount());
    source.update(json(""));
    assertEquals(0L, gauges.get("shortfall.quota").getValue());
  }

  static void testAnInvalidSettingIsNamed() {
    for (String key : List.of("maxFreeRetries", "startTimeout", "replaceEarly", "maxRetryDelay")) {
      String error = "";
      try {
        new Policies(conf(Policies.PREFIX + key, "-1"));
      } catch (IllegalArgumentException e) {
        error = e.getMessage();
      }
      assertContains(true, Policies.PREFIX + key, error);
    }
  }

  private static long msUntilExit(SparkConf conf, boolean countsRejections, ExecutorLoss loss, int missing, int burst, int periodMs) {
    return msUntilExit(conf, countsRejections, loss, missing, burst, periodMs, 60_000);
  }

  /** Repeats a burst of losses. Returns when the limit is exceeded, or -1 if not within the timeout. */
  private static long msUntilExit(SparkConf conf, boolean countsRejections, ExecutorLoss loss, int missing, int burst, int periodMs,
      int timeoutMs) {
    ManualClock clock = new ManualClock(0);
    conf.set("spark.executor.maxNumFailures", String.valueOf(LIMIT));
    FailureLimit limit = new FailureLimit(conf, clock, () -> countsRejections, false);
    for (; clock.getTimeMillis() < timeoutMs; clock.advance(periodMs)) {
      for (int index = 0; index < burst; index++) {
        if (limit.isExceededBy(loss, () -> missing)) {
          return clock.getTimeMillis();
        }
      }
    }
    return -1;
  }

  private static ExecutorLoss failedStart(int runTimeMs) {
    return new ExecutorLoss(json("'at': " + runTimeMs + ", " + crash(1, "")), json("'at': 0"), false, new Redactor(conf()));
  }

  private static String crash(int code, String output) {
    return "'cause': {'app_failed': {'exit_code': " + code + "}}, 'evidence': {'phase': 'Failed', 'message': '" + output + "'}"
        + (code > 128 ? ", 'end': {'name': 'signal', 'by': 'program', 'says': 'a signal terminated it'}" : "");
  }

  private static ExecutorLoss loss(String fields) {
    return new ExecutorLoss(json(fields), null, true, new Redactor(conf()));
  }

  private static Shortage shortage(Throwable error) {
    return TaskResults.classify(Scala.construct(ExceptionFailure.class, error, Nil$.MODULE$), false);
  }

  private static Throwable connectionReset(String reader) {
    Throwable error = new SocketException("Connection reset");
    error.setStackTrace(Stream.of("java.io.DataInputStream", reader, "org.apache.spark.api.python.BasePythonRunner")
        .map(name -> new StackTraceElement(name, "read", null, 1)).toArray(StackTraceElement[]::new));
    return error;
  }

  /** Returns a group whose pod has a sidecar and a pod-level limit. */
  private static ObjectNode group() {
    return (ObjectNode) json("'template': {'spec': {'resources': {'limits': {'memory': '1Gi'}}, 'containers': [{'name': 'sidecar'}, {"
        + "'env': [{'name': 'SPARK_EXECUTOR_MEMORY', 'value': '512m'}], 'resources': {'limits': {'memory': '896Mi'}}}]}}");
  }

  private static boolean isCharged(ExecutorLossReason reason) {
    return ((ExecutorExited) reason).exitCausedByApp();
  }

  private static SparkConf conf(String... setting) {
    SparkConf conf = new SparkConf(false).set("spark.master", "k8s://test");
    return setting.length == 0 ? conf : conf.set(setting[0], setting[1]);
  }

  private static JsonNode json(String fields) {
    try {
      return Fleet.JSON.readTree("{" + fields.replace('\'', '"') + "}");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void assertContains(boolean expected, String part, String text) {
    if (text.contains(part) != expected) {
      throw new AssertionError((expected ? "missing " : "unexpected ") + part + " in: " + text);
    }
  }

  private static void assertEquals(Object expected, Object actual) {
    if (!Objects.equals(expected, actual)) {
      throw new AssertionError("expected " + expected + ", but found " + actual);
    }
  }
}
