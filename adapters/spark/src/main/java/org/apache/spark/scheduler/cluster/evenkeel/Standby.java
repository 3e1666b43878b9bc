package org.apache.spark.scheduler.cluster.evenkeel;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.reflect.Field;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.spark.executor.CoarseGrainedExecutorBackend;
import org.apache.spark.util.Utils$;

/**
 * The main class of a pool executor, started by {@code spark-submit evenkeel-spark.jar}. It preloads Spark, waits until
 * a client hires it, and then runs as an executor of that client's application. The client passes JVM options, {@code
 * --}, and the arguments of the Spark executor.
 */
public final class Standby {
  /** The pool sends a keep-alive every 15 s. */
  private static final Duration READ_TIMEOUT = Duration.ofSeconds(45);
  /** The executor exits after this long without contact with its pool. */
  private static final Duration MAX_DISCONNECTED = Duration.ofMinutes(10);
  /** HTTP status codes for which retrying does not help. */
  private static final Set<Integer> PERMANENT_ERRORS = Set.of(401, 403, 409);

  /** Held in a static field so that the Python process lives as long as this JVM. */
  private static WarmPython python;

  private Standby() {}

  /** Preloads Spark and the given Python modules, waits to be hired, and runs the executor. */
  public static void main(String[] modules) throws IOException, InterruptedException, ReflectiveOperationException {
    Map<String, String> environment = mutableEnvironment();
    String url = environment.get("EVENKEEL_URL");
    if (url == null) {
      throw new IOException("EVENKEEL_URL is not set: this is the command of a group with pool: true, and needs --advertise");
    }
    // Clear the properties set by spark-submit, which do not belong to the client's application.
    System.getProperties().keySet().removeIf(name -> name.toString().matches("spark\\.(app\\..*|master|jars|submit\\..*|driver\\..*)"));
    python = new WarmPython(modules);
    Warmup.main(new String[0]);
    Utils$.MODULE$.clearLocalRootDirs();
    python.await();
    URI standby = URI.create(url.replaceAll("/+$", "") + "/v1/executors/" + environment.get("EVENKEEL_EXECUTOR_ID") + "/standby");
    JsonNode assignment = awaitAssignment(standby, environment.remove("EVENKEEL_EXECUTOR_TOKEN"));
    assignment.path("env").fields().forEachRemaining(variable -> environment.put(variable.getKey(), variable.getValue().asText()));
    python.configure(environment);
    List<String> args = new ArrayList<>();
    assignment.path("args").forEach(arg -> args.add(arg.asText()));
    int separator = args.indexOf("--");
    for (String option : args.subList(0, Math.max(0, separator))) {
      if (option.startsWith("-D")) {
        String[] property = option.substring(2).split("=", 2);
        System.setProperty(property[0], property.length > 1 ? property[1] : "");
      }
    }
    CoarseGrainedExecutorBackend.main(args.subList(separator + 1, args.size()).toArray(String[]::new));
  }

  /**
   * Returns a mutable view of this process's environment. Spark reads its secrets from it and passes it on to Python.
   */
  @SuppressWarnings("unchecked")
  private static Map<String, String> mutableEnvironment() throws ReflectiveOperationException {
    Field inner = System.getenv().getClass().getDeclaredField("m");
    inner.setAccessible(true);
    return (Map<String, String>) inner.get(System.getenv());
  }

  /** Waits until a client hires this executor, and returns the client's arguments and environment variables. */
  private static JsonNode awaitAssignment(URI standby, String token) throws IOException, InterruptedException {
    ObjectMapper json = new ObjectMapper();
    json.readTree("{\"args\": [\"warm up the parser\"]}");
    long lastContact = System.nanoTime();
    String lastError = "";
    while (System.nanoTime() - lastContact < MAX_DISCONNECTED.toNanos()) {
      HttpURLConnection connection = (HttpURLConnection) standby.toURL().openConnection(Proxy.NO_PROXY);
      connection.setRequestMethod("POST");
      connection.setConnectTimeout((int) READ_TIMEOUT.toMillis());
      connection.setReadTimeout((int) READ_TIMEOUT.toMillis());
      if (token != null) {
        connection.setRequestProperty("Authorization", "Bearer " + token);
      }
      try {
        lastError = "HTTP " + connection.getResponseCode() + " " + connection.getResponseMessage();
        if (PERMANENT_ERRORS.contains(connection.getResponseCode())) {
          break;
        }
        BufferedReader lines = new BufferedReader(new InputStreamReader(connection.getInputStream(), StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          lastContact = System.nanoTime();
          if (!line.isBlank()) {
            return json.readTree(line);
          }
        }
      } catch (IOException error) {
        lastError = error.toString();
      } finally {
        connection.disconnect();
      }
      Thread.sleep(1000);
    }
    throw new IOException("Cannot register this executor with the pool at " + standby + ": " + lastError);
  }
}
