package org.apache.spark.scheduler.cluster.evenkeel;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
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

  static void testAPodThatDisappearedUnobservedUsesAFreeRetry() {
    assertEquals(true, loss(EVICTION).usesFreeRetry);
    assertEquals(true, loss("'cause': 'deleted_by_other'").usesFreeRetry);
    assertEquals(false, loss("'cause': 'deleted_by_other', 'evidence': {'phase': 'Running'}").usesFreeRetry);
    assertEquals(false, loss(crash(1, "")).usesFreeRetry);
  }

  static void testAnInterruptedThreadDeletesTheLeaseFile() throws IOException, InterruptedException {
    LeaseFile lease = new LeaseFile();
    Path file = Files.writeString(lease.prepare(), "{}");
    Thread.currentThread().interrupt();
    lease.close();
    assertEquals(true, Thread.interrupted());
    assertEquals(false, Files.exists(file.getParent()));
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
      assertEquals(true, lost.add(String.valueOf(id), "reason " + id, id != 2));
    }
    assertEquals("reason 50000", lost.reason("50000"));
    assertEquals("the executor has ended", lost.reason("1"));
    assertEquals(false, lost.add("1", "again", false));
    assertEquals(false, lost.takeUnregistered("1"));
    assertEquals(true, lost.takeUnregistered("2"));
    assertEquals(false, lost.takeUnregistered("2"));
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
    for (String name : List.of("maxFreeRetries", "startTimeout", "replaceEarly", "maxRetryDelay", "replaceearly", "pool.grup")) {
      for (String value : List.of("-1", "soon", "")) {
        assertContains(true, Policies.PREFIX + name, settingsError(conf(Policies.PREFIX + name, value)));
      }
    }
  }

  static void testReleasedSettingsAreAccepted() {
    for (String name : "command url token.file pool.group pool.token.file pool.ca.file pool.checkVersions pool.timeout".split(" ")) {
      assertEquals("", settingsError(conf(Policies.PREFIX + name, "any")));
    }
  }

  static void testExecutorTimeIsSummedOverProfiles() {
    String groups = "'a': {'unmet': {'waiting_for_schedule': {'executors': %d}, 'quota': {'executors': 9}}},"
        + "'b': {'unmet': {'starting': {'executors': %d}, 'waiting_for_registration': {'executors': %d}}}";
    ExecutorTime time = new ExecutorTime(5_000);
    time.sample(5_000, json(String.format(groups, 3, 0, 0)), 0);
    time.sample(14_000, json(String.format(groups, 3, 0, 0)), 0);
    time.sample(16_000, json(String.format(groups, 0, 1, 2)), 0);
    time.sample(35_000, json(String.format(groups, 0, 1, 2)), 0);
    time.sample(35_000, json(""), 3);
    time.sample(105_000, json(""), 3);
    assertEquals(List.of("unscheduled: 30 executor-seconds (10%), waiting for a node",
        "starting: 60 executor-seconds (20%), on a node, but not yet registered",
        "registered: 210 executor-seconds (70%), with at most 3 executors at once"), time.lines());
  }

  static void testLossesAreSummarizedByCause() {
    Summary.Losses losses = new Summary.Losses();
    assertEquals(List.of("executors lost: none"), losses.lines());
    List.of(crash(1, ""), EVICTION, EVICTION, "'cause': 'released'").forEach(notice -> losses.add(loss(notice)));
    assertEquals(List.of("executors lost: 2 evicted, 1 app_failed", "executors removed on purpose: 1"), losses.lines());
  }

  static void testInvalidSpotSettingsAreNamed() {
    for (String setting : List.of("decommission.enabled=yes", "decommission.gracePeriod=0", "fallback.after=1m",
        "fallback.node.selector.a b=c", "fallback.node.selector.=c", "fallback.node.selector.a=on demand", "fallback.node.selector.a=",
        "fallback.tolerations=a,b:Never")) {
      String[] parts = (Policies.PREFIX + setting).split("=", 2);
      assertContains(true, parts[0], settingsError(conf(parts)));
    }
    SparkConf conflict = conf("spark.evenkeel.decommission.enabled", "true").set("spark.evenkeel.drainDisrupted", "false");
    assertContains(true, "spark.evenkeel.drainDisrupted", settingsError(conflict));
  }

  static void testDecommissioningSettingsWithoutEffectAreNamed() {
    assertEquals(List.of(), DecommissionSetup.warnings(conf()));
    assertContains(true, "has no effect", DecommissionSetup.warnings(conf(Policies.GRACE_PERIOD, "30s")).toString());
    SparkConf conf = conf(Policies.DECOMMISSION, "true").set("spark.kubernetes.executor.terminationGracePeriodSeconds", "120");
    assertEquals(List.of(), DecommissionSetup.warnings(conf));
    conf.set(Policies.GRACE_PERIOD, "1m").set("spark.storage.decommission.enabled", "false");
    assertContains(true, "terminationGracePeriodSeconds is ignored", DecommissionSetup.warnings(conf).get(0));
    assertContains(true, "lose their shuffle data", DecommissionSetup.warnings(conf).get(1));
  }

  static void testAHandOverNamesTheFeaturesThatItTurnsOff() {
    SparkConf conf = conf(ProfileMemory.MAX_MEMORY, "2g").set(Fallback.NODE_SELECTOR + "spot", "-").set(Policies.DECOMMISSION, "false")
        .set(Policies.MAX_FREE_RETRIES, "1");
    assertEquals(List.of(ProfileMemory.MAX_MEMORY, Fallback.NODE_SELECTOR + "spot"), Settings.optionalFeatures(conf));
  }

  static void testTheFallbackChangesLabelsAndAddsTolerations() {
    SparkConf conf = conf("spark.evenkeel.fallback.node.selector.karpenter.sh/capacity-type", "on-demand")
        .set("spark.evenkeel.fallback.node.selector.spot", "-").set("spark.evenkeel.fallback.after", "90")
        .set("spark.evenkeel.fallback.tolerations", "example.com/team=a:NoSchedule, costly");
    assertEquals("", settingsError(conf));
    ObjectNode group = (ObjectNode) json("'template': {'spec': {}}");
    new Fallback(conf()).addTo(group);
    assertEquals(false, group.has("fallbacks"));
    new Fallback(conf).addTo(group);
    assertEquals(json("'after': '90s', 'node_selector': {'karpenter.sh/capacity-type': 'on-demand', 'spot': null}, 'tolerations': ["
        + "{'key': 'example.com/team', 'operator': 'Equal', 'value': 'a', 'effect': 'NoSchedule'}, {'key': 'costly', 'operator': 'Exists'}]"),
        group.at("/fallbacks/0"));
  }

  static void testAnEvictedExecutorWorksUntilItIsReplacedAndServesUntilItsReadersEnd() {
    assertEquals(List.of("20 STOP_SCHEDULING", "26 MIGRATE", "31 REDIRECT_READERS", "50 STOP"), depart(true, (second, state) -> {
      state.hasPeer = true;
      state.isReplaced = second >= 20;
      state.isBusy = second <= 25;
      state.blocks = second < 30 ? 9 : 0;
      state.hasReaders = second < 50;
    }));
  }

  static void testAnEvictedExecutorDoesNotWaitLongForItsReplacementOrItsTasks() {
    // The task ends after the migration, and its output has to be migrated and redirected too.
    assertEquals(List.of("30 STOP_SCHEDULING", "60 MIGRATE", "71 REDIRECT_READERS", "93 REDIRECT_READERS", "94 STOP"),
        depart(true, (second, state) -> {
          state.hasPeer = true;
          state.isBusy = second < 90;
          state.blocks = second < 70 || second == 90 || second == 91 ? 1 : 0;
        }));
  }

  static void testBlocksMigrateOnlyOnceTheyHaveADestination() {
    assertEquals(List.of("60 STOP_SCHEDULING", "100 MIGRATE", "106 REDIRECT_READERS", "107 STOP"), depart(true, (second, state) -> {
      state.hasPeer = second >= 100;
      state.blocks = second < 105 ? 1 : 0;
    }));
    assertEquals(List.of("60 STOP_SCHEDULING", "61 MIGRATE", "181 STOP"), depart(true, (second, state) -> {
      state.hasFallbackStorage = true;
      state.blocks = 1;
    }));
  }

  static void testAScaleInHasNoDeadlineButGivesUpOnBlocksThatDoNotMove() {
    assertEquals(List.of("1 REDIRECT_READERS", "3 STOP"), depart(false, (second, state) -> {}));
    assertEquals(List.of("120 STOP"), depart(false, (second, state) -> state.blocks = 1));
    assertEquals(List.of("300 MIGRATE", "601 REDIRECT_READERS", "900 STOP"), depart(false, (second, state) -> {
      state.hasPeer = true;
      state.isBusy = second < 300;
      state.blocks = Math.min(300, Math.max(0, 600 - second));
      state.hasReaders = second < 900;
    }));
  }

  /** Runs a departure with a grace period of 120 s, given the state at each second. Returns its steps with their seconds. */
  private static List<String> depart(boolean isDisrupted, BiConsumer<Integer, Departure.State> states) {
    Departure departure = new Departure(0, Duration.ofSeconds(120), isDisrupted);
    List<String> steps = new ArrayList<>();
    Departure.Step step = null;
    for (int second = 0; second < 1000 && step != Departure.Step.STOP; second++) {
      Departure.State state = new Departure.State();
      states.accept(second, state);
      step = departure.next(second * 1000L, state);
      if (step != Departure.Step.WAIT) {
        steps.add(second + " " + step);
      }
    }
    return steps;
  }

  private static String settingsError(SparkConf conf) {
    try {
      Settings.check(conf);
      return "";
    } catch (InvalidSettingException e) {
      return e.getMessage();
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
