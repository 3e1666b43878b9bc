import com.fasterxml.jackson.databind.JsonNode;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.apache.spark.HashPartitioner;
import org.apache.spark.Partition;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.api.java.function.MapFunction;
import org.apache.spark.rdd.DeterministicLevel;
import org.apache.spark.rdd.RDD;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.functions;
import org.apache.spark.storage.StorageLevel;
import scala.Enumeration;
import scala.Tuple2;
import scala.collection.Iterator;

/**
 * Builds and runs the queries of allocator/generated/queries.py, which describes their fields. A
 * row is an id times {@link #SALTS}, plus a salt.
 */
final class GeneratedJobs {
  private static final int IDS = 600;
  private static final int SALTS = 1000;
  private static final int PARTITIONS = 6;

  private final SparkSession spark;
  private final Map<String, Query> queries = new ConcurrentHashMap<>();

  GeneratedJobs(SparkSession spark) {
    this.spark = spark;
  }

  /** Runs one job. The jobs of a query share its shuffles and its cache, until the job "drop". */
  List<Long> run(String job, JsonNode spec) {
    if (job.equals("occupy")) {
      int tasks = spec.asInt();
      return numbers(tasks, tasks).map(task -> TaskGate.pass("occupy", task)).collect();
    }
    String name = spec.get("name").asText();
    Query query = queries.computeIfAbsent(name, key -> new Query(spec));
    if (job.equals("drop")) {
      queries.remove(name).cleanups.forEach(Runnable::run);
      return List.of();
    }
    return query.rows(job).collect();
  }

  private JavaRDD<Long> numbers(int count, int partitions) {
    return new JavaSparkContext(spark.sparkContext())
        .parallelize(LongStream.range(0, count).boxed().collect(Collectors.toList()), partitions);
  }

  private final class Query {
    final JsonNode spec;
    final SparkSession session = spark.newSession();
    final List<Runnable> cleanups = new ArrayList<>();
    Rows main;
    Rows sibling;

    Query(JsonNode spec) {
      this.spec = spec;
      session.conf().set("spark.sql.adaptive.enabled", spec.get("is_adaptive").asBoolean());
    }

    Rows rows(String job) {
      if (main == null) {
        build();
      }
      if (job.equals("union")) {
        return new Rows(session, main.rdd().union(sibling.rdd()));
      }
      return job.equals("main") ? main : sibling;
    }

    /** With adaptive execution, a DataFrame's conversion to an RDD already runs its shuffles. */
    private void build() {
      JsonNode shuffles = spec.get("shuffles");
      Rows rows = new Rows(session, numbers(IDS, PARTITIONS).map(id -> id * SALTS));
      for (int depth = 0; depth <= shuffles.size(); depth++) {
        if (depth == spec.path("fork").asInt(-1)) {
          rows = new Rows(session, rows.rdd());
          sibling = gate(gate(rows, "sibling").shuffle(false, "id"), "sibling-result");
        }
        if (depth == spec.at("/cache/depth").asInt(-1)) {
          rows = cache(gate(rows, depth), spec.get("cache"));
        }
        rows = gate(rows, depth);
        if (depth < shuffles.size()) {
          JsonNode shuffle = shuffles.get(depth);
          rows = salt(rows, shuffle.get("salt").asText());
          rows = rows.shuffle(shuffle.get("is_sql").asBoolean(), shuffle.get("key").asText());
        }
      }
      main = rows;
    }

    private Rows gate(Rows rows, Object stage) {
      return rows.map(gated(spec.get("name").asText() + "/" + stage));
    }

    private Rows cache(Rows rows, JsonNode cache) {
      StorageLevel level = StorageLevel.fromString(cache.get("level").asText());
      String format = cache.get("format").asText();
      if (format.equals("frame")) {
        Dataset<Long> frame = rows.frame().persist(level);
        cleanups.add(frame::unpersist);
        return new Rows(session, frame);
      }
      return new Rows(session, cacheItems(rows.rdd(), level, format.equals("fragile"), cleanups));
    }

    private Rows salt(Rows rows, String kind) {
      if (kind.equals("keep")) {
        return rows;
      }
      Rows salted = rows.map(salted(kind.equals("clear") ? 1 : SALTS));
      return kind.equals("declared")
          ? new Rows(session, new Indeterminate(salted.rdd().rdd()).toJavaRDD())
          : salted;
    }
  }

  private static MapFunction<Long, Long> gated(String label) {
    return row -> TaskGate.pass(label, row);
  }

  private static MapFunction<Long, Long> salted(int salts) {
    return row -> row - row % SALTS + ThreadLocalRandom.current().nextInt(salts);
  }

  private static JavaRDD<Long> cacheItems(
      JavaRDD<Long> rows, StorageLevel level, boolean isFragile, List<Runnable> cleanups) {
    JavaRDD<Item> items = rows.map(row -> new Item(row, isFragile)).persist(level);
    cleanups.add(() -> items.unpersist(false));
    return items.map(item -> item.kept + item.lost);
  }

  /** A fragile item loses its row when it is serialized. */
  private static final class Item implements Serializable {
    private static final long serialVersionUID = 1;

    final long kept;
    final transient long lost;

    Item(long row, boolean isFragile) {
      kept = isFragile ? 0 : row;
      lost = row - kept;
    }
  }

  /** A DataFrame or an RDD, which is converted only if a step needs the other kind. */
  private static final class Rows {
    final SparkSession session;
    Dataset<Long> frame;
    JavaRDD<Long> rdd;

    Rows(SparkSession session, Dataset<Long> frame) {
      this.session = session;
      this.frame = frame;
    }

    Rows(SparkSession session, JavaRDD<Long> rdd) {
      this.session = session;
      this.rdd = rdd;
    }

    Dataset<Long> frame() {
      return frame == null ? session.createDataset(rdd.rdd(), Encoders.LONG()) : frame;
    }

    JavaRDD<Long> rdd() {
      return rdd == null ? frame.javaRDD() : rdd;
    }

    Rows map(MapFunction<Long, Long> step) {
      return frame == null
          ? new Rows(session, rdd.map(step::call))
          : new Rows(session, frame.map(step, Encoders.LONG()));
    }

    Rows shuffle(boolean isSql, String key) {
      if (key.equals("round-robin")) {
        return isSql
            ? new Rows(session, frame().repartition(PARTITIONS))
            : new Rows(session, rdd().repartition(PARTITIONS));
      }
      int divisor = key.equals("id") ? SALTS : 1;
      if (isSql) {
        return new Rows(
            session, frame().repartition(PARTITIONS, functions.expr("value div " + divisor)));
      }
      return new Rows(
          session,
          rdd()
              .mapToPair(row -> new Tuple2<>(row / divisor, row))
              .partitionBy(new HashPartitioner(PARTITIONS))
              .values());
    }

    List<Long> collect() {
      return frame == null ? rdd.collect() : frame.collectAsList();
    }
  }

  /** Declares to Spark that its parent's rows change when they are computed again. */
  private static final class Indeterminate extends RDD<Long> {
    private static final long serialVersionUID = 1;

    private final RDD<Long> parent;

    Indeterminate(RDD<Long> parent) {
      super(parent, parent.elementClassTag());
      this.parent = parent;
    }

    @Override
    public Partition[] getPartitions() {
      return parent.partitions();
    }

    @Override
    public Iterator<Long> compute(Partition partition, TaskContext context) {
      return parent.iterator(partition, context);
    }

    @Override
    public Enumeration.Value getOutputDeterministicLevel() {
      return DeterministicLevel.INDETERMINATE();
    }
  }
}
