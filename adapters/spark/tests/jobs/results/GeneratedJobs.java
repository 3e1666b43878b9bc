import com.fasterxml.jackson.databind.JsonNode;
import java.io.File;
import java.io.Serializable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.LongStream;
import org.apache.spark.HashPartitioner;
import org.apache.spark.Partition;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.JavaRDD;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.api.java.function.MapFunction;
import org.apache.spark.api.java.function.MapPartitionsFunction;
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
  private static final int SALTS = 10_000;
  private static final int PARTITIONS = 4;

  /** Puts the row's partition and its position in that partition into the salt. */
  private static final String WITH_KEY =
      "value - value % 10000 + spark_partition_id() * 1000"
          + " + monotonically_increasing_id() % 1024 as value";

  private final SparkSession spark;
  private final Map<String, Query> queries = new ConcurrentHashMap<>();

  GeneratedJobs(SparkSession spark) {
    this.spark = spark;
    spark.sparkContext().setCheckpointDir(new File("checkpoints").getAbsolutePath());
  }

  /** Runs one job. The jobs of a query share its shuffles and its cache, until the job "drop". */
  List<Long> run(String job, JsonNode spec) throws Exception {
    if (job.equals("probe")) {
      return numbers(1, 1).collect();
    }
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
    if (query.main == null) {
      query.build();
    }
    if (!job.equals("both")) {
      return query.result(job);
    }
    FutureTask<List<Long>> sibling = new FutureTask<>(() -> query.result("sibling"));
    new Thread(sibling).start();
    List<Long> rows = new ArrayList<>();
    try {
      rows.addAll(query.result("main"));
    } finally {
      rows.addAll(sibling.get());
    }
    return rows;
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

    List<Long> result(String job) {
      if (!spec.get("writes").asBoolean()) {
        return rows(job).collect();
      }
      String path = new File(spec.get("name").asText(), job).getAbsolutePath();
      rows(job).frame().write().mode("overwrite").csv(path);
      return session.read().schema("value long").csv(path).as(Encoders.LONG()).collectAsList();
    }

    private Rows rows(String job) {
      if (job.equals("union")) {
        return new Rows(session, main.rdd().union(sibling.rdd()));
      }
      return job.equals("main") ? main : sibling;
    }

    /** With adaptive execution, a DataFrame's conversion to an RDD already runs its shuffles. */
    void build() {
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
      if (cache.get("has_keys").asBoolean()) {
        rows = new Rows(session, rows.frame().selectExpr(WITH_KEY).as(Encoders.LONG()));
      }
      String name = cache.get("level").asText();
      String format = cache.get("format").asText();
      if (name.endsWith("checkpoint")) {
        return checkpoint(rows, name.startsWith("local"), format.equals("frame"));
      }
      StorageLevel level = StorageLevel.fromString(name);
      if (format.equals("frame")) {
        Dataset<Long> frame = rows.frame().persist(level);
        cleanups.add(frame::unpersist);
        return new Rows(session, frame);
      }
      return new Rows(session, cacheItems(rows.rdd(), level, format.equals("fragile"), cleanups));
    }

    private Rows checkpoint(Rows rows, boolean isLocal, boolean isFrame) {
      if (isFrame) {
        Dataset<Long> frame = isLocal ? rows.frame().localCheckpoint() : rows.frame().checkpoint();
        cleanups.add(() -> unpersistAncestors(frame.rdd()));
        return new Rows(session, frame);
      }
      JavaRDD<Long> rdd = rows.rdd().map(row -> row);
      if (isLocal) {
        rdd.rdd().localCheckpoint();
        cleanups.add(() -> rdd.unpersist(false));
        rdd.count();
      } else {
        rdd.cache().checkpoint();
        rdd.count();
        rdd.unpersist(false);
      }
      return new Rows(session, rdd);
    }

    private Rows salt(Rows rows, String kind) {
      if (kind.equals("sum")) {
        return new Rows(session, rows.frame().mapPartitions(summed(), Encoders.LONG()));
      }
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

  /** The last digits of the sum depend on the order in which the task has fetched its blocks. */
  private static MapPartitionsFunction<Long, Long> summed() {
    return input -> {
      List<Long> rows = new ArrayList<>();
      input.forEachRemaining(rows::add);
      double sum = rows.stream().map(row -> Math.sqrt(row / SALTS)).reduce(0.0, Double::sum);
      long salt = Double.doubleToLongBits(sum) % SALTS;
      return rows.stream().map(row -> row - row % SALTS + salt).iterator();
    };
  }

  /** A DataFrame can't release its local checkpoint, which would keep its executors. */
  private static void unpersistAncestors(RDD<?> rdd) {
    for (Iterator<RDD<?>> all = rdd.getNarrowAncestors().iterator(); all.hasNext(); ) {
      RDD<?> ancestor = all.next();
      if (ancestor.isLocallyCheckpointed()) {
        ancestor.unpersist(false);
      }
    }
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
