// A migrating block survives a blocking unpersist, so the RDD returns old rows once it is cached.
//
//   javac -cp "$SPARK_HOME/jars/*" -d classes UnpersistedBlock.java
//   jar cf defect.jar -C classes .
//   spark-submit --class UnpersistedBlock defect.jar
//
// The application changes a file and unpersists its cached content while a decommissioned executor
// uploads the block. The peer removes the RDD first, and then stores and reports the block.
//
// Affects Spark 3.5 to 4.3. Exits with 1 if the result is wrong, and with 0 if it is right.

import java.io.IOException;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.apache.spark.ExecutorAllocationClient;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.scheduler.ExecutorDecommissionInfo;
import scala.Option;

public final class UnpersistedBlock {
  private static final class Row implements Serializable {
    private static final long serialVersionUID = 1;

    final String executor = SparkEnv.get().executorId();
    final String directory;
    final String content;

    Row(String directory) throws IOException {
      this.directory = directory;
      content = Files.readString(Path.of(directory, "source"));
    }

    /** Delays the upload, as a large block would, until the peer has removed the RDD. */
    private void writeObject(ObjectOutputStream out) throws Exception {
      Files.writeString(Path.of(directory, "uploading"), "");
      await(() -> Files.readString(Path.of(directory, "source")).equals("new"));
      Thread.sleep(5000);
      out.defaultWriteObject();
    }
  }

  private static void await(Callable<Boolean> condition) throws Exception {
    while (!condition.call()) {
      Thread.sleep(100);
    }
  }

  public static void main(String[] args) throws Exception {
    SparkConf conf =
        new SparkConf()
            .setMaster("local-cluster[2,1,1024]")
            .set("spark.decommission.enabled", "true")
            .set("spark.storage.decommission.enabled", "true")
            .set("spark.storage.decommission.replicationReattemptInterval", "1s");
    String directory = Files.createTempDirectory("unpersisted-block").toString();
    String actual;
    try (JavaSparkContext sc = new JavaSparkContext(conf)) {
      // The block needs a peer. The driver has the third block manager.
      await(() -> sc.sc().getExecutorMemoryStatus().size() == 3);
      Files.writeString(Path.of(directory, "source"), "old");
      JavaRDD<Row> rows = sc.parallelize(List.of(directory), 1).map(Row::new);
      String executor = rows.cache().map(row -> row.executor).first();

      ExecutorAllocationClient backend = (ExecutorAllocationClient) sc.sc().schedulerBackend();
      backend.decommissionExecutor(
          executor, new ExecutorDecommissionInfo("eviction", Option.empty()), false, false);
      Callable<Boolean> hasLeft = () -> !backend.getExecutorIds().contains(executor);
      await(() -> Files.exists(Path.of(directory, "uploading")) || hasLeft.call());

      Files.writeString(Path.of(directory, "source"), "new");
      rows.unpersist(true);
      await(hasLeft);
      actual = rows.cache().map(row -> row.content).first();
    }
    System.out.println("expected: new");
    System.out.println("actual: " + actual);
    System.exit(actual.equals("new") ? 0 : 1);
  }
}
