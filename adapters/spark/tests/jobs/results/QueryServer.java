import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.commons.lang3.exception.ExceptionUtils;
import org.apache.spark.api.java.JavaSparkContext;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.api.java.UDF1;
import org.apache.spark.sql.api.java.UDF2;
import org.apache.spark.sql.types.DataTypes;

/**
 * Reads one JSON request from each line of its input, which has an {@code id}, and {@code sql}, the
 * name of a {@code job} in {@link RddJobs}, that of a {@code library} job in {@link LibraryJobs},
 * or a {@code generated} job with its {@code spec}. Only the last kind runs beside other requests.
 * Prints a line with the id, and with the {@code value} or the {@code error}.
 */
public final class QueryServer {
  private static final ObjectMapper JSON = new ObjectMapper();

  private final SparkSession spark;
  private final RddJobs jobs;
  private final LibraryJobs libraries;
  private final GeneratedJobs generated;

  private QueryServer(SparkSession spark) {
    this.spark = spark;
    jobs = new RddJobs(new JavaSparkContext(spark.sparkContext()));
    libraries = new LibraryJobs(spark);
    generated = new GeneratedJobs(spark);
  }

  public static void main(String[] arguments) throws IOException {
    SparkSession spark = SparkSession.builder().getOrCreate();
    spark.udf().register("gate", (UDF2<String, Long, Long>) TaskGate::pass, DataTypes.LongType);
    // Unlike rand(), this function returns other values when its task runs again.
    UDF1<Long, Long> salt = id -> ThreadLocalRandom.current().nextLong();
    spark.udf().register("salt", salt, DataTypes.LongType);
    LockWatch.install(spark.sparkContext());
    QueryServer server = new QueryServer(spark);
    var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      JsonNode request = JSON.readTree(line);
      Runnable task =
          () ->
              System.out.println(
                  "reply "
                      + request.get("id")
                      + " "
                      + JSON.getNodeFactory().pojoNode(server.reply(request)));
      if (request.has("generated")) {
        new Thread(task).start();
      } else {
        task.run();
      }
    }
    spark.stop();
  }

  private Map<String, Object> reply(JsonNode request) {
    try {
      if (request.has("generated")) {
        return Map.of(
            "value", generated.run(request.get("generated").asText(), request.get("spec")));
      }
      if (request.has("job")) {
        return Map.of(
            "value", RddJobs.class.getDeclaredMethod(request.get("job").asText()).invoke(jobs));
      }
      if (request.has("library")) {
        String name = request.get("library").asText();
        return Map.of("value", LibraryJobs.class.getDeclaredMethod(name).invoke(libraries));
      }
      List<Row> rows = spark.sql(request.get("sql").asText()).collectAsList();
      return Map.of("value", rows.stream().map(QueryServer::cells).collect(Collectors.toList()));
    } catch (Exception e) {
      return Map.of("error", ExceptionUtils.getStackTrace(e));
    }
  }

  private static List<Object> cells(Row row) {
    return IntStream.range(0, row.size())
        .mapToObj(row::get)
        .map(cell -> cell == null || cell instanceof Number ? cell : cell.toString())
        .collect(Collectors.toList());
  }
}
