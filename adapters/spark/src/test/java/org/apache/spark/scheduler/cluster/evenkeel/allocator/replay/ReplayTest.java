package org.apache.spark.scheduler.cluster.evenkeel.allocator.replay;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the replay on generated traces of four executors with four cores. */
final class ReplayTest {
  private static final Assumptions CLUSTER = new Assumptions(15_000);
  private static final long OUTPUT_BYTES = 250_000_000;

  /** Builds a trace in which each stage follows the previous one, and reads its output. */
  private static final class Recording {
    final ObjectNode json = JsonNodeFactory.instance.objectNode();
    private long nowMs;

    Recording() {
      for (int executor = 0; executor < 4; executor++) {
        json.withArray("executors").addObject().put("added", 0).putNull("removed").put("cores", 4);
      }
    }

    Recording stage(int tasks, long seconds, long outputBytes) {
      int id = json.path("stages").size();
      ObjectNode stage = json.withArray("stages").addObject().put("id", id).put("submitted", nowMs);
      ArrayNode parents = stage.putArray("parents");
      ObjectNode job = json.withArray("jobs").addObject().putObject("stages");
      job.putArray(String.valueOf(id)).add(id);
      if (id > 0) {
        // Adaptive execution lists the previous stage again, as a skipped one.
        parents.add(100 + id);
        job.putArray(String.valueOf(100 + id)).add(id - 1);
      }
      for (int task = 0; task < tasks; task++) {
        ArrayNode fields = stage.withArray("tasks").addArray();
        fields.add(nowMs).add(1000 * seconds).add(task % 4).add(0).add(outputBytes);
      }
      nowMs += 1000 * seconds;
      stage.put("completed", nowMs);
      json.put("end", nowMs);
      return this;
    }

    Trace trace() {
      return new Trace("generated", json);
    }
  }

  /** Each executor writes 1 GB, and one task then runs for ten minutes. */
  private static Recording tail() {
    return new Recording().stage(16, 200, OUTPUT_BYTES).stage(1, 600, 0);
  }

  private static Comparison compare(Recording recording, Assumptions assumptions) {
    return Comparison.of(recording.trace(), assumptions, 1, message -> {});
  }

  @Test
  void readsACompressedTrace(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("tail.json.gz");
    try (OutputStream output = new GZIPOutputStream(Files.newOutputStream(file))) {
      output.write(tail().json.toString().getBytes(StandardCharsets.UTF_8));
    }
    Trace trace = Trace.read(file);
    assertEquals(List.of("tail", 4, 4), List.of(trace.name, trace.maxExecutors, trace.cores));
    assertEquals(Set.of(0), trace.stages.get(1).inputs);
    assertEquals(List.of(0), trace.stages.get(1).predecessors);
    assertEquals(1, trace.stages.get(0).reducers);
  }

  @Test
  void namesTheFileAndTheMissingField(@TempDir Path directory) throws IOException {
    Path file = directory.resolve("broken.json");
    Files.writeString(file, tail().json.without("executors").toString());
    String error = assertThrows(IOException.class, () -> Trace.read(file)).getMessage();
    assertTrue(error.contains("broken.json") && error.contains("executors"), error);
  }

  @Test
  void chargesForTheStartupTheWarmUpAndTheDriver() {
    Outcome outcome = compare(new Recording().stage(1, 100, 0), CLUSTER).defaults;
    assertEquals(15 + 2 + 100, outcome.seconds);
    assertEquals((4 + 1) * outcome.seconds, outcome.coreSeconds);
  }

  @Test
  void theDefaultsReleaseOnlyExecutorsWithoutShuffleData() {
    Outcome withData = compare(tail(), CLUSTER).defaults;
    Outcome without = compare(new Recording().stage(16, 200, 0).stage(1, 600, 0), CLUSTER).defaults;
    // Three executors leave 60 s into the last stage.
    assertEquals(3 * 4 * 540, withData.coreSeconds - without.coreSeconds, 3 * 4 * 5);
  }

  @Test
  void theDefaultsReleaseExecutorsAfterTheCleanerHasRun() {
    Recording recording = new Recording().stage(16, 200, 1).stage(1, 100, 0).stage(1, 3000, 0);
    Outcome outcome = compare(recording, CLUSTER).defaults;
    assertEquals(3 * 4 * 1800, outcome.coreSeconds - (4 + 1) * outcome.seconds, 3 * 4 * 5);
  }

  @Test
  void scaleInMovesTheDataOfIdleExecutorsAndSavesTheirCost() {
    Comparison tail = compare(tail(), CLUSTER);
    assertEquals(3, tail.scaleIn.removals);
    assertEquals(12 * OUTPUT_BYTES, tail.scaleIn.movedBytes, 4 * OUTPUT_BYTES);
    assertEquals(tail.defaults.seconds, tail.scaleIn.seconds);
    assertTrue(tail.costChange() < -0.4, "the cost changes by " + tail.costChange());
  }

  @Test
  void theRecipientsBandwidthLimitsAMigration() {
    Assumptions fast = new Assumptions(15_000, 1000, 1, Double.POSITIVE_INFINITY);
    double extraCoreSeconds =
        compare(tail(), CLUSTER).scaleIn.coreSeconds - compare(tail(), fast).scaleIn.coreSeconds;
    // One executor receives 3 GB at 100 MB/s, so the others leave after at least 10, 20 and 30 s.
    assertTrue(extraCoreSeconds >= 4 * 45, "the migrations cost " + extraCoreSeconds);
  }

  @Test
  void dataStaysIfNoDiskHasRoomForIt() {
    Assumptions small = new Assumptions(15_000, 1, 0.012, Double.POSITIVE_INFINITY);
    Comparison tail = compare(tail(), small);
    assertEquals(0, tail.scaleIn.movedBytes);
    assertEquals(0, tail.costChange());
  }

  @Test
  void aWideStageWaitsForTheExecutorsThatHaveLeft() {
    Comparison job = compare(tail().stage(16, 100, 0), CLUSTER);
    // The backlog timeout, the startup and the warm-up take 18 s.
    assertEquals(18, job.scaleIn.seconds - job.defaults.seconds, 2);
  }

  @Test
  void aPauseThatIsShorterThanASlowStartCostsNoExecutor() {
    Recording recording =
        new Recording().stage(16, 200, 1).stage(1, 20, 1).stage(16, 10, 1).stage(16, 10, 0);
    assertTrue(compare(recording, new Assumptions(10_000)).scaleIn.removals > 0);
    assertEquals(0, compare(recording, new Assumptions(25_000)).scaleIn.removals);
  }

  @Test
  void theReportSeparatesTheLargestJobAndTheShortJobs() {
    Trace longJob = tail().trace();
    Trace shortJob = new Recording().stage(1, 100, 0).trace();
    Comparison brief = comparison(shortJob, 100, 110, 1.2);
    List<Comparison> jobs =
        List.of(comparison(longJob, 800, 400, 1), comparison(longJob, 100, 70, 1.1), brief);
    Report report = new Report(15, jobs);
    assertEquals(-0.42, report.totalCostChange, 1e-9);
    assertEquals(-0.1, report.costChangeWithoutLargest, 1e-9);
    assertEquals(-0.4, report.medianCostChangeOfLongJobs, 1e-9);
    assertEquals(-0.3, report.worstCostChangeOfLongJobs, 1e-9);
    assertEquals(0.2, report.worstDurationChange, 1e-9);
    assertNull(new Report(15, List.of(brief)).medianCostChangeOfLongJobs);
  }

  private static Comparison comparison(Trace trace, double before, double after, double seconds) {
    return new Comparison(trace, new Outcome(before, 1, 0, 0), new Outcome(after, seconds, 0, 0));
  }
}
