// Decommissioning serializes a block that is cached as objects, which loses their transient state.
//
//   javac -cp "$SPARK_HOME/jars/*" -d classes MovedObjects.java
//   jar cf defect.jar -C classes .
//   spark-submit --class MovedObjects defect.jar
//
// The same job returns another value after the block has migrated. If the block had been lost
// instead, Spark would have computed the right value again.
//
// Affects Spark 3.5 to 4.3. Exits with 1 if the result is wrong, and with 0 if it is right.

import java.io.Serializable;
import java.util.List;
import org.apache.spark.ExecutorAllocationClient;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkEnv;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.scheduler.ExecutorDecommissionInfo;
import scala.Option;

public final class MovedObjects {
  private static final int VALUE = 42;

  private static final class Row implements Serializable {
    private static final long serialVersionUID = 1;

    final String executor = SparkEnv.get().executorId();
    transient int value = VALUE;
  }

  public static void main(String[] args) throws Exception {
    SparkConf conf =
        new SparkConf()
            .setMaster("local-cluster[2,1,1024]")
            .set("spark.decommission.enabled", "true")
            .set("spark.storage.decommission.enabled", "true")
            .set("spark.storage.decommission.replicationReattemptInterval", "1s");
    int actual;
    try (JavaSparkContext sc = new JavaSparkContext(conf)) {
      // The block needs a peer. The driver has the third block manager.
      while (sc.sc().getExecutorMemoryStatus().size() < 3) {
        Thread.sleep(100);
      }
      JavaRDD<Row> cached = sc.parallelize(List.of(0), 1).map(id -> new Row()).cache();
      String executor = cached.map(row -> row.executor).first();

      ExecutorAllocationClient backend = (ExecutorAllocationClient) sc.sc().schedulerBackend();
      backend.decommissionExecutor(
          executor, new ExecutorDecommissionInfo("eviction", Option.empty()), false, false);
      while (backend.getExecutorIds().contains(executor)) {
        Thread.sleep(100);
      }
      actual = cached.map(row -> row.value).first();
    }
    System.out.println("expected: " + VALUE);
    System.out.println("actual: " + actual);
    System.exit(actual == VALUE ? 0 : 1);
  }
}
