import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.apache.spark.SparkEnv;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;

/** The jobs of {@link QueryServer} that SQL can't express. */
final class RddJobs {
  private static final String VERSION = "source.version";

  private final JavaSparkContext sc;
  private JavaRDD<Cached> cached;
  private JavaRDD<Long> checkpoint;

  RddJobs(JavaSparkContext sc) {
    this.sc = sc;
  }

  /** Has the stages of allocator/results/queries.py. Spark knows that they are indeterminate. */
  List<List<Long>> indeterminate() {
    return sc.parallelize(LongStream.range(0, 16_000).boxed().collect(Collectors.toList()), 1)
        .repartition(8)
        .mapPartitions(RddJobs::reorder)
        .map(id -> TaskGate.pass("source", id))
        .repartition(6)
        .map(id -> TaskGate.pass("middle", id))
        .repartition(2)
        .map(id -> List.of(TaskGate.pass("sink", id)))
        .collect();
  }

  /** The order of a shuffle's rows is arbitrary, but it rarely changes in a small cluster. */
  private static Iterator<Long> reorder(Iterator<Long> ids) {
    List<Long> list = new ArrayList<>();
    ids.forEachRemaining(list::add);
    Collections.shuffle(list);
    return list.iterator();
  }

  /** Caches one block with the version of its source. */
  String cache() {
    sc.setLocalProperty(VERSION, "old");
    cached = sc.parallelize(List.of(0), 1).map(row -> new Cached()).cache();
    return readCache();
  }

  /** Changes the source, and discards the cached block. */
  boolean refreshCache() {
    sc.setLocalProperty(VERSION, "new");
    cached.unpersist(false).cache();
    return true;
  }

  String readCache() {
    return cached.map(row -> row.version).first();
  }

  /** Keeps a local checkpoint of objects, whose tasks wait at the gate. */
  long checkpoint() {
    checkpoint = sc.parallelize(List.of(1L), 1).map(row -> TaskGate.pass("checkpoint", row));
    checkpoint.rdd().localCheckpoint();
    return readCheckpoint();
  }

  long readCheckpoint() {
    return checkpoint.first();
  }

  /** Computes a local checkpoint in a task that waits while it has the permission to commit. */
  boolean commitCheckpoint() {
    JavaRDD<Integer> rows = sc.parallelize(List.of(0), 1);
    rows.rdd().localCheckpoint();
    return rows.map(row -> commit()).first();
  }

  private static boolean commit() {
    TaskContext task = TaskContext.get();
    boolean mayCommit =
        SparkEnv.get()
            .outputCommitCoordinator()
            .canCommit(task.stageId(), task.stageAttemptNumber(), 0, task.attemptNumber());
    if (mayCommit) {
      TaskGate.await("commit", 0);
    }
    return mayCommit;
  }

  /** Spark serializes this row only to send it to another executor. */
  private static final class Cached implements Serializable {
    private static final long serialVersionUID = 1;

    final String version = TaskContext.get().getLocalProperty(VERSION);

    private void writeObject(ObjectOutputStream out) throws IOException {
      TaskGate.await("upload", 0);
      out.defaultWriteObject();
    }
  }
}
