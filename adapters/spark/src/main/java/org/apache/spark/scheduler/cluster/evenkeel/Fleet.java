package org.apache.spark.scheduler.cluster.evenkeel;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.math.BigInteger;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.spark.SparkException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Runs {@code evenkeel run} as a child process, restarts it if it dies, and calls its control API. */
final class Fleet {
  /** Callbacks from the fleet to the Spark driver. */
  interface Driver {
    /** Returns the fleet file for the current desired state. */
    JsonNode fleetFile() throws SparkException, IOException;

    /** Called when the control API is listening. */
    void onListening(String url, Path token);

    /** Called for each notice from the fleet. */
    void onNotice(JsonNode notice);

    /** Called after the process has been restarted and has adopted the executors. */
    void onRestarted();

    /** Called when the process has exited and will not be restarted. */
    void onTerminated(String reason);
  }

  /** An error response from the control API. */
  static final class ApiException extends IOException {
    private static final long serialVersionUID = 1;
    final int status;

    ApiException(int status, String detail) {
      super(detail);
      this.status = status;
    }
  }

  static final ObjectMapper JSON = new ObjectMapper();
  private static final Logger LOG = LoggerFactory.getLogger(Fleet.class);
  /** The process is not restarted once it has been started this many times within a minute. */
  private static final int MAX_STARTS_PER_MINUTE = 5;

  private final Driver driver;
  private final Path file;
  private final List<String> command = new ArrayList<>();
  private final Map<String, String> environment;
  private final String token;
  private final Deque<Long> starts = new ArrayDeque<>();
  private volatile Process process;
  private volatile String url;
  private volatile boolean stopping;
  /** The reason that Evenkeel reported for a shutdown that this driver did not request, or null. */
  private volatile String stopReason;
  private volatile String lastDiagnostic = "";

  /** Stores the fleet file and the token in {@code dir}, which must be private to the user. */
  Fleet(Driver driver, Path dir, String binary, List<String> options, Map<String, String> environment) throws IOException {
    this.driver = driver;
    this.environment = environment;
    byte[] random = new byte[32];
    new SecureRandom().nextBytes(random);
    token = String.format("%064x", new BigInteger(1, random));
    Path tokenFile = dir.resolve("token");
    file = dir.resolve("fleet.json");
    for (Path privateFile : List.of(tokenFile, file)) {
      Files.createFile(privateFile, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
    }
    Files.writeString(tokenFile, token);
    // Use a separate session, so that Ctrl-C in the Spark shell cancels only the job and does not stop the fleet.
    if (Stream.of("/usr/bin/setsid", "/bin/setsid").anyMatch(path -> Files.isExecutable(Path.of(path)))) {
      command.add("setsid");
    }
    command.addAll(List.of(binary, "run", file.toString(), "--listen", "127.0.0.1:0", "--token-file", tokenFile.toString(),
        "--format", "json", "--with-parent"));
    command.addAll(options);
  }

  /**
   * Starts the process and returns once it runs the fleet. Throws with the process's error output if it fails to start.
   */
  synchronized void start() throws SparkException {
    starts.add(System.nanoTime());
    try {
      JSON.writeValue(file.toFile(), driver.fleetFile());
      ProcessBuilder builder = new ProcessBuilder(command);
      builder.environment().putAll(environment);
      Process process = builder.start();
      this.process = process;
      Deque<String> stderrTail = new ArrayDeque<>();
      Thread stderrReader = startDaemon("errors", () -> forwardStderr(reader(process.getErrorStream()), stderrTail));
      BufferedReader lines = reader(process.getInputStream());
      String first = lines.readLine();
      if (first == null) {
        int status = process.waitFor();
        stderrReader.join(1000);
        synchronized (stderrTail) {
          throw new SparkException("Evenkeel could not start (exit status " + status + "): " + String.join("\n", stderrTail));
        }
      }
      url = JSON.readTree(first).path("url").asText();
      Thread stdoutReader = startDaemon("lines", () -> readStdout(lines));
      String apiUrl = url;
      startDaemon("notices", () -> streamNotices(process, apiUrl));
      process.onExit().thenRunAsync(() -> onProcessExit(stdoutReader));
      driver.onListening(url, file.resolveSibling("token"));
    } catch (IOException e) {
      throw new SparkException("Evenkeel could not start: " + e.getMessage(), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new SparkException("Interrupted while starting Evenkeel", e);
    }
  }

  /** Restarts the process if appropriate. First waits for {@code stdoutReader} to consume the final output. */
  private void onProcessExit(Thread stdoutReader) {
    try {
      stdoutReader.join(1000);
      synchronized (this) {
        if (stopping) {
          return;
        }
        if (stopReason != null) {
          throw new SparkException("The fleet was shut down (" + stopReason + ")");
        }
        LOG.warn("Evenkeel exited with status {}; restarting it while the executors keep running", process.exitValue());
        while (!starts.isEmpty() && System.nanoTime() - starts.peek() > TimeUnit.MINUTES.toNanos(1)) {
          starts.remove();
        }
        if (starts.size() >= MAX_STARTS_PER_MINUTE) {
          throw new SparkException("Evenkeel exited " + MAX_STARTS_PER_MINUTE + " times within a minute");
        }
        start();
      }
      driver.onRestarted();
    } catch (SparkException | RuntimeException e) {
      driver.onTerminated(e.getMessage());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void readStdout(BufferedReader lines) throws IOException {
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      if (line.contains("\"type\":\"stopping\"")) {
        JsonNode json = JSON.readTree(line);
        // A shutdown that leaves the executors running is followed by a restart, which adopts them.
        if (!json.path("shutdown").asText().equals("leave")) {
          stopReason = json.path("why").asText();
        }
      } else if (line.contains("\"type\":\"trouble\"")) {
        String message = JSON.readTree(line).path("trouble").asText();
        boolean isForbidden = message.contains("the pods failed: access is forbidden");
        lastDiagnostic = isForbidden ? message + ". The driver's Role must allow list and watch on pods" : message;
        LOG.warn("Evenkeel: {}", lastDiagnostic);
      }
    }
  }

  /** Returns the problem that Evenkeel reported most recently, or an empty string. */
  String lastDiagnostic() {
    return lastDiagnostic;
  }

  private static void forwardStderr(BufferedReader lines, Deque<String> stderrTail) throws IOException {
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      synchronized (stderrTail) {
        stderrTail.add(line);
        if (stderrTail.size() > 20) {
          stderrTail.remove();
        }
      }
      if (line.startsWith("error")) {
        LOG.error("{}", line);
      } else {
        LOG.info("{}", line);
      }
    }
  }

  private void streamNotices(Process process, String url) throws InterruptedException {
    String lastEventId = "0";
    while (process.isAlive() && !stopping) {
      try (BufferedReader lines = openNotices(url, lastEventId)) {
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
          if (line.startsWith("id:")) {
            lastEventId = line.substring(3).strip();
          } else if (line.startsWith("data:")) {
            onNotice(line.substring(5));
          }
        }
      } catch (IOException e) {
        LOG.debug("The notice stream was interrupted", e);
      }
      Thread.sleep(50);
    }
  }

  private void onNotice(String notice) {
    if (stopping) {
      return;
    }
    try {
      driver.onNotice(JSON.readTree(notice));
    } catch (Exception e) { // Spark's Scala methods throw checked exceptions without declaring them.
      LOG.warn("Failed to handle a notice: {}", notice, e);
    }
  }

  private BufferedReader openNotices(String url, String lastEventId) throws IOException {
    HttpURLConnection connection = connect(url + "/v1/notices");
    connection.setRequestProperty("Last-Event-ID", lastEventId);
    return reader(connection.getInputStream());
  }

  /** Uses HttpURLConnection because java.net.http takes much longer to load, which delays the first executor. */
  private HttpURLConnection connect(String url) throws IOException {
    HttpURLConnection connection = (HttpURLConnection) URI.create(url).toURL().openConnection(Proxy.NO_PROXY);
    connection.setConnectTimeout(10_000);
    connection.setRequestProperty("Authorization", "Bearer " + token);
    connection.setRequestProperty("Accept", "*/*");
    return connection;
  }

  private static BufferedReader reader(InputStream in) {
    return new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8));
  }

  /** Calls the control API. Retries connection errors for up to a minute, to cover a restart of the process. */
  JsonNode call(String method, String path, JsonNode body) throws IOException, InterruptedException {
    long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
    while (true) {
      try {
        return send(method, path, body);
      } catch (ApiException refused) {
        throw refused;
      } catch (IOException e) {
        if (stopping || stopReason != null || System.nanoTime() > deadline) {
          throw e;
        }
        Thread.sleep(50);
      }
    }
  }

  private JsonNode send(String method, String path, JsonNode body) throws IOException {
    HttpURLConnection connection = connect(url + path);
    connection.setReadTimeout(30_000);
    connection.setRequestMethod(method);
    if (!method.equals("GET")) {
      connection.setRequestProperty("Content-Type", "application/json");
      connection.setDoOutput(true);
      try (OutputStream out = connection.getOutputStream()) {
        out.write(body == null ? new byte[0] : JSON.writeValueAsBytes(body));
      }
    }
    int status = connection.getResponseCode();
    try (InputStream in = status >= 400 ? connection.getErrorStream() : connection.getInputStream()) {
      JsonNode json = in == null ? JSON.missingNode() : JSON.readTree(in.readAllBytes());
      if (status >= 400) {
        throw new ApiException(status, json.path("detail").asText("HTTP " + status));
      }
      return json;
    }
  }

  /** Starts the shutdown. {@code executors} is {@code delete} or {@code leave}. */
  void beginShutdown(String executors) {
    if (url == null) {
      return; // The process never started.
    }
    stopping = true;
    try {
      synchronized (this) {
        if (!process.isAlive()) {
          if (stopReason != null) {
            return;
          }
          start(); // The process has just died; restart it so that its executors are deleted too.
        }
      }
      send("POST", "/v1/fleet/shutdown", JSON.createObjectNode().put("executors", executors));
    } catch (IOException | SparkException | RuntimeException e) {
      LOG.warn("Failed to request the shutdown of the fleet: {}", e.getMessage());
    }
  }

  /** Waits until the process has exited, or until the timeout. Returns whether it has completed its shutdown. */
  boolean awaitExit(Duration timeout) {
    if (process == null) {
      return true;
    }
    try {
      if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
        LOG.warn("Evenkeel is still deleting executors after {} s and will continue in the background", timeout.toSeconds());
      }
      process.getOutputStream().close();
    } catch (IOException e) {
      LOG.debug("Evenkeel's standard input is already closed", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return !process.isAlive() && process.exitValue() == 0;
  }

  /** Kills the process without a shutdown, and does not restart it. */
  synchronized void kill() {
    stopping = true;
    if (process != null) {
      process.destroyForcibly();
    }
  }

  private interface IoTask {
    void run() throws IOException, InterruptedException;
  }

  private static Thread startDaemon(String name, IoTask task) {
    Thread thread = new Thread(() -> {
      try {
        task.run();
      } catch (IOException | InterruptedException e) {
        LOG.debug("Thread {} stopped", name, e);
      }
    }, "evenkeel-" + name);
    thread.setDaemon(true);
    thread.start();
    return thread;
  }
}
