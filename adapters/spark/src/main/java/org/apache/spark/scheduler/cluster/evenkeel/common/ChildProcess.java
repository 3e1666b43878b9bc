package org.apache.spark.scheduler.cluster.evenkeel.common;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.JsonNode;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.spark.SparkException;
import org.slf4j.Logger;

/** One {@code evenkeel run} process: its output, its notices and its control API. {@link Fleet} supervises it. */
final class ChildProcess {
  private static final Logger LOG = Loggers.of(Fleet.class);
  private static final int STDERR_LINES = 20;
  private static final String GROUP_FIELD = "\"group\":\"";
  private static final String EXECUTOR_FIELD = "\"executor\":\"";

  private final Process process;
  private final String token;
  private final Consumer<JsonNode> onDiagnostic;
  /** Gets the group's name for each request for a new executor. */
  private final BiConsumer<String, String> onCreate;
  private final Thread stdoutReader;
  private final Thread stderrReader;
  private final Deque<String> stderrTail = new ArrayDeque<>();
  /** Opens when the process has reported its URL, or has closed its output. */
  private final CountDownLatch startReported = new CountDownLatch(1);
  private volatile String url;
  private volatile String shutdownReason;

  ChildProcess(List<String> command, Map<String, String> environment, String token, Consumer<JsonNode> onDiagnostic,
      BiConsumer<String, String> onCreate) throws IOException {
    this.onCreate = onCreate;
    this.token = token;
    this.onDiagnostic = onDiagnostic;
    ProcessBuilder builder = new ProcessBuilder(command);
    builder.environment().putAll(environment);
    process = builder.start();
    stdoutReader = startDaemon("lines", this::readStdout);
    stderrReader = startDaemon("errors", this::readStderr);
  }

  /** Waits until the process runs the fleet, and returns false after the timeout. Throws if the process exits first. */
  boolean awaitStart(Duration timeout) throws SparkException, InterruptedException {
    if (!startReported.await(timeout.toMillis(), TimeUnit.MILLISECONDS) || (url == null && !awaitExit(timeout))) {
      return false;
    }
    if (url == null) {
      throw new SparkException("Evenkeel could not start (exit status " + exitStatus() + "): " + errorOutput());
    }
    return true;
  }

  /** Returns the URL of the control API, or null if the process has not started yet. */
  String url() {
    return url;
  }

  /** Returns why the process is terminating its executors and shutting down, or null if it is not. */
  String shutdownReason() {
    return shutdownReason;
  }

  private void readStdout() throws IOException {
    try (BufferedReader lines = reader(process.getInputStream())) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        try {
          onLine(line);
        } catch (JacksonException e) {
          LOG.debug("Ignored a line of output: {}", line, e);
        }
      }
    } finally {
      startReported.countDown();
    }
  }

  private static String valueOf(String field, String line) {
    int start = line.indexOf(field) + field.length();
    return line.substring(start, line.indexOf('"', start));
  }

  private void onLine(String line) throws IOException {
    // There are several lines per executor. Parsing them all would slow down a large scale-up in a cold JVM.
    if (line.startsWith("{\"type\":\"action\"") && line.contains("\"action\":\"create\"")) {
      onCreate.accept(valueOf(GROUP_FIELD, line), valueOf(EXECUTOR_FIELD, line));
      return;
    }
    if (!line.contains("\"start\"") && !line.contains("\"stopping\"") && !line.contains("\"trouble\"")) {
      return;
    }
    JsonNode json = Fleet.JSON.readTree(line);
    switch (json.path("type").asText()) {
      case "start":
        synchronized (stderrTail) {
          url = json.path("url").asText();
          stderrTail.forEach(warning -> LOG.info("{}", warning));
        }
        startReported.countDown();
        break;
      case "stopping":
        // A shutdown that leaves the executors running is followed by a restart, which adopts them.
        if (!json.path("shutdown").asText().equals("leave")) {
          shutdownReason = json.path("why").asText();
        }
        break;
      case "trouble":
        onDiagnostic.accept(json);
        break;
      default:
    }
  }

  /** Logs nothing before the process has started: the error of a failed start contains that output. */
  private void readStderr() throws IOException {
    BufferedReader lines = reader(process.getErrorStream());
    for (String line = lines.readLine(); line != null; line = lines.readLine()) {
      synchronized (stderrTail) {
        stderrTail.add(line);
        if (stderrTail.size() > STDERR_LINES) {
          stderrTail.remove();
        }
        if (url != null) {
          LOG.info("{}", line);
        }
      }
    }
  }

  private String errorOutput() throws InterruptedException {
    stderrReader.join(1000);
    synchronized (stderrTail) {
      return String.join("\n", stderrTail);
    }
  }

  /** Passes each notice to the consumer, on a new thread, until the process exits. Returns that thread. */
  Thread streamNotices(Consumer<String> consumer) {
    return startDaemon("notices", () -> {
      String lastEventId = "0";
      while (process.isAlive()) {
        try (BufferedReader lines = openNotices(lastEventId)) {
          for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            if (line.startsWith("id:")) {
              lastEventId = line.substring(3).strip();
            } else if (line.startsWith("data:")) {
              consumer.accept(line.substring(5));
            }
          }
        } catch (IOException e) {
          LOG.debug("The notice stream was interrupted", e);
        }
        Thread.sleep(50);
      }
    });
  }

  private BufferedReader openNotices(String lastEventId) throws IOException {
    HttpURLConnection connection = connect("/v1/notices", Duration.ofSeconds(10));
    connection.setRequestProperty("Last-Event-ID", lastEventId);
    return reader(connection.getInputStream());
  }

  /** Uses HttpURLConnection because java.net.http takes much longer to load, which delays the first executor. */
  private HttpURLConnection connect(String path, Duration timeout) throws IOException {
    if (url == null || !process.isAlive()) {
      throw new IOException("Evenkeel is not running"); // Another program may have its port by now.
    }
    HttpURLConnection connection = (HttpURLConnection) URI.create(url + path).toURL().openConnection(Proxy.NO_PROXY);
    connection.setConnectTimeout((int) timeout.toMillis());
    connection.setRequestProperty("Authorization", "Bearer " + token);
    connection.setRequestProperty("Accept", "*/*");
    return connection;
  }

  /** Sends one request to the control API. Returns a missing node if the response is not JSON. */
  JsonNode send(String method, String path, JsonNode body, Duration timeout) throws IOException {
    HttpURLConnection connection = connect(path, timeout);
    connection.setReadTimeout((int) timeout.toMillis());
    connection.setRequestMethod(method);
    if (!method.equals("GET")) {
      connection.setRequestProperty("Content-Type", "application/json");
      connection.setDoOutput(true);
      try (OutputStream out = connection.getOutputStream()) {
        out.write(body == null ? new byte[0] : Fleet.JSON.writeValueAsBytes(body));
      }
    }
    int status = connection.getResponseCode();
    try (InputStream in = status >= 400 ? connection.getErrorStream() : connection.getInputStream()) {
      byte[] content = in == null ? new byte[0] : in.readAllBytes();
      boolean isJson = String.valueOf(connection.getContentType()).contains("json");
      JsonNode json = isJson ? Fleet.JSON.readTree(content) : Fleet.JSON.missingNode();
      if (status >= 400) {
        throw new Fleet.ApiException(status, json.path("detail").asText("HTTP " + status));
      }
      return json;
    }
  }

  /** Returns whether the process exits within the timeout. If so, its output has been read. */
  boolean awaitExit(Duration timeout) throws InterruptedException {
    if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
      return false;
    }
    stdoutReader.join(1000);
    return true;
  }

  int exitStatus() {
    return process.exitValue();
  }

  /** Returns whether the process has completed a shutdown. */
  boolean hasSucceeded() {
    return !process.isAlive() && process.exitValue() == 0;
  }

  /** Sends SIGKILL, and waits briefly for the exit. Executors keep running. */
  void kill() {
    // The descendants of a process that has not started are credential plugins, or the commands of a wrapper script.
    List<ProcessHandle> helpers = url == null ? process.descendants().collect(Collectors.toList()) : List.of();
    process.toHandle().destroyForcibly();
    helpers.forEach(ProcessHandle::destroyForcibly);
    process.onExit().completeOnTimeout(process, 1, TimeUnit.SECONDS).join();
  }

  /** Tells the process that its parent is gone, so that it shuts down the fleet on its own. */
  void detach() {
    try {
      process.getOutputStream().close();
    } catch (IOException e) {
      LOG.debug("Evenkeel's standard input is already closed", e);
    }
  }

  private static BufferedReader reader(InputStream in) {
    return new BufferedReader(new InputStreamReader(in, StandardCharsets.UTF_8));
  }

  interface IoTask {
    void run() throws IOException, InterruptedException;
  }

  static Thread startDaemon(String name, IoTask task) {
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
