package org.apache.spark.scheduler.cluster.evenkeel.allocator.reader;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Properties;
import org.apache.spark.scheduler.SparkListenerJobStart;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.AppView;
import org.apache.spark.scheduler.cluster.evenkeel.internals.Members;
import org.junit.jupiter.api.Test;
import scala.collection.immutable.Nil$;

/** Tests that only a running query counts as a stream. */
final class StreamsTest {
  private final Streams streams = new Streams();

  private void post(String event) {
    streams.onEvent(
        "org.apache.spark.sql.streaming.StreamingQueryListener$Query" + event + "Event");
  }

  private void runBatch() {
    Properties job = new Properties();
    job.setProperty("sql.streaming.queryId", "1");
    // The constructor takes another `Seq` in Scala 2.12.
    var constructor = Members.constructor(SparkListenerJobStart.class, 4);
    streams.onJobStart(
        (SparkListenerJobStart) Members.create(constructor, 0, 0L, Nil$.MODULE$, job));
  }

  private boolean isRunning() {
    return streams.batchAtMs() != AppView.NEVER;
  }

  @Test
  void theStreamEndsWithTheLastQuery() {
    post("Started");
    post("Started");
    runBatch();
    post("Terminated");
    assertTrue(isRunning());
    post("Terminated");
    assertFalse(isRunning());
  }

  @Test
  void aBatchMakesUpForADroppedStart() {
    post("Terminated");
    runBatch();
    assertTrue(isRunning());
    post("Terminated");
    assertFalse(isRunning());
  }
}
