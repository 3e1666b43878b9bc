package org.apache.spark.scheduler.cluster.evenkeel.common;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.math.BigInteger;
import java.net.HttpURLConnection;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkException;
import org.slf4j.Logger;

/**
 * Keeps {@code evenkeel run} running as a child process, and calls its control API. A process that exits or hangs is
 * replaced, however many attempts that takes, and its successor adopts the executors.
 */
public final class Fleet {
  /** An error response from the control API. */
  static final class ApiException extends IOException {
    private static final long serialVersionUID = 1;
    final int status;

    ApiException(int status, String detail) {
      super(detail);
      this.status = status;
    }
  }

  public static final ObjectMapper JSON = new ObjectMapper();
  private static final Logger LOG = Loggers.of(Fleet.class);
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);
  /** A process is replaced after this many consecutive checks without a response. Each waits for one interval. */
  private static final int MAX_UNANSWERED_CHECKS = 5;
  /** A process is replaced after this many checks without a renewal of its lease file, which is due every 5 s. */
  private static final int MAX_UNRENEWED_CHECKS = 15;
  /** The time limits are multiplied by at most this factor. */
  private static final int MAX_TIMEOUT_FACTOR = 8;
  /** A process that has run this long resets the restart delay and the time limits. */
  private static final Duration STABLE_AFTER = Duration.ofMinutes(2);
  private static final Duration START_RETRY_INTERVAL = Duration.ofSeconds(2);
  /** Each restart skips executor ids, so a process that keeps crashing is restarted less often. */
  private static final Duration MAX_RESTART_DELAY = Duration.ofSeconds(30);
  private static final Duration QUERY_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration UPDATE_TIMEOUT = Duration.ofSeconds(30);
  /** The classes of executors whose pods need no delete request, or have had one. */
  private static final Set<String> ENDING_CLASSES = Set.of("terminating", "failed", "succeeded");
  /** The diagnostics that {@link GroupMonitor} logs in Spark's terms. */
  private static final Set<String> MONITORED_DIAGNOSTICS = Set.of("executors_pending", "node_excluded");

  private final FleetManager manager;
  private final SparkConf conf;
  private final ExecutorProvider provider;
  /** Null if the provider has another place for the lease. */
  private final LeaseFile lease;
  private final String token;
  private final PrivateFile tokenFile;
  private PrivateFile fleetFile;
  private Thread supervisor;
  /** The current process, which may be starting or may have exited. */
  private volatile ChildProcess child;
  private volatile boolean isResponsive;
  /** Whether the driver has requested a shutdown. */
  private volatile boolean stopping;
  /** Whether no further process will be started. */
  private volatile boolean ended;
  /** Grows whenever a process is replaced for being slow, so that a starved machine still makes progress. */
  private int timeoutFactor = 1;

  Fleet(FleetManager manager, SparkConf conf, ExecutorProvider provider) throws IOException, InterruptedException {
    this.manager = manager;
    this.conf = conf;
    this.provider = provider;
    this.lease = provider.usesLeaseFile() ? new LeaseFile() : null;
    byte[] random = new byte[32];
    new SecureRandom().nextBytes(random);
    token = String.format("%064x", new BigInteger(1, random));
    tokenFile = PrivateFile.create(token.getBytes(StandardCharsets.UTF_8));
  }

  /** Starts the process and returns once it runs the fleet. Throws with the reason if it fails or hangs. */
  void start() throws SparkException, InterruptedException {
    launch();
    supervisor = ChildProcess.startDaemon("supervisor", this::supervise);
  }

  private void launch() throws SparkException, InterruptedException {
    try {
      String binary = Binary.find(conf);
      ObjectNode file = manager.fleetFile();
      if (lease != null) {
        file.withObject("/config").put("lease_file", lease.prepare().toString());
      }
      spawn(binary, file);
    } catch (IOException e) {
      throw new SparkException("Evenkeel could not start: " + e.getMessage(), e);
    }
    Duration timeout = provider.startTimeout().multipliedBy(timeoutFactor);
    if (!child.awaitStart(timeout)) {
      killSlowProcess();
      throw new SparkException("Evenkeel could not start within " + timeout.toSeconds() + " s");
    }
    isResponsive = true;
    manager.onListening(child.url(), tokenFile.path);
  }

  private synchronized void spawn(String binary, ObjectNode file) throws IOException, InterruptedException {
    if (ended) {
      throw new IOException("The fleet has stopped");
    }
    PrivateFile previous = fleetFile;
    fleetFile = PrivateFile.create(JSON.writeValueAsBytes(file));
    if (previous != null) {
      previous.close();
    }
    List<String> command = new ArrayList<>();
    // Use a separate session, so that Ctrl-C in the Spark shell cancels only the job.
    if (Stream.of("/usr/bin/setsid", "/bin/setsid").anyMatch(path -> Files.isExecutable(Path.of(path)))) {
      command.add("setsid");
    }
    command.addAll(List.of(binary, "run", fleetFile.path.toString(), "--listen", "127.0.0.1:0", "--external-engine",
        "--token-file", tokenFile.path.toString(), "--format", "json", "--with-parent"));
    command.addAll(provider.options());
    Map<String, String> environment = new HashMap<>(provider.environment());
    environment.put("EVENKEEL_SUPERVISED", "1"); // SIGTERM ends only the process, not its executors.
    // After a restart, no other allocator could take over.
    environment.put("EVENKEEL_CHECK_PERMISSIONS", child == null && provider.checksPermissions() ? "1" : "0");
    child = new ChildProcess(command, environment, token, this::onDiagnostic, manager.creations::onCreate);
  }

  private void supervise() throws InterruptedException {
    int earlyExits = 0;
    while (true) {
      long startedAt = System.nanoTime();
      Thread notices = child.streamNotices(this::onNotice);
      String problem = watch();
      isResponsive = false;
      notices.join(1000); // Handle this process's last notices before its successor's.
      String shutdownReason = child.shutdownReason();
      if (ended || (stopping && problem == null && shutdownReason != null)) {
        return;
      }
      if (!stopping && shutdownReason != null && !provider.restartsAfterShutdown()) {
        ended = true;
        manager.onTerminated("The fleet was shut down (" + shutdownReason + ")");
        return;
      }
      LOG.warn("Evenkeel {}; restarting it while the executors keep running", problem == null ? "exited with status " + child.exitStatus() : problem);
      if (System.nanoTime() - startedAt > STABLE_AFTER.toNanos()) {
        earlyExits = 0;
        timeoutFactor = 1;
      }
      if (++earlyExits > 3 && !stopping) {
        Thread.sleep(Math.min(MAX_RESTART_DELAY.toMillis(), 10L << Math.min(earlyExits, 20)));
      }
      if (!restart()) {
        ended = true;
        return;
      }
      manager.onRestarted();
    }
  }

  /** Returns null when the process has exited on its own, or else the reason why it had to be killed. */
  private String watch() throws InterruptedException {
    int unanswered = 0;
    int unrenewed = 0;
    do {
      if (stopping && child.shutdownReason() == null) {
        requestShutdown();
      }
      isResponsive = responds();
      unanswered = isResponsive ? 0 : unanswered + 1;
      // A process that is shutting down renews its lease, but allocates nothing.
      unrenewed = lease == null || (lease.backUp() && child.shutdownReason() == null) ? 0 : unrenewed + 1;
      // Count checks instead of measuring time, which also passes while this JVM is paused.
      boolean hangs = unanswered >= MAX_UNANSWERED_CHECKS * timeoutFactor;
      if (hangs || unrenewed >= MAX_UNRENEWED_CHECKS * timeoutFactor) {
        killSlowProcess();
        return hangs ? "does not respond" : "has stopped renewing its lease file";
      }
    } while (!child.awaitExit(CHECK_INTERVAL));
    return null;
  }

  /** The controller itself answers the readiness probe, so any response shows that it is running. */
  private boolean responds() {
    try {
      child.send("GET", "/readyz", null, CHECK_INTERVAL);
      return true;
    } catch (IOException e) {
      return e instanceof ApiException;
    }
  }

  private void killSlowProcess() {
    child.kill();
    timeoutFactor = Math.min(MAX_TIMEOUT_FACTOR, 2 * timeoutFactor);
  }

  /** Starts processes until one runs. Returns false if the fleet is stopped first. */
  private boolean restart() throws InterruptedException {
    for (int attempts = 1; !ended; attempts++) {
      try {
        launch();
        if (attempts > 1) {
          LOG.info("Evenkeel runs again after {} attempts", attempts);
        }
        return true;
      } catch (InterruptedException e) {
        throw e;
      } catch (Exception | LinkageError e) {
        if (stopping) {
          LOG.debug("Evenkeel could not restart for the shutdown", e);
          break;
        }
        if (attempts % 30 == 1) {
          LOG.warn("No executors are added or replaced until Evenkeel runs again; retrying. {}", e.getMessage());
        }
      }
      Thread.sleep(START_RETRY_INTERVAL.toMillis());
    }
    return false;
  }

  private void onDiagnostic(JsonNode line) {
    if (!MONITORED_DIAGNOSTICS.contains(line.path("diagnostic").asText())) {
      boolean needsRole = line.path("error").asText().equals("forbidden") && Set.of("list", "watch").contains(line.path("operation").asText());
      LOG.warn("Evenkeel: {}{}", line.path("trouble").asText(), needsRole ? ". Check the driver's Role" : "");
    }
  }

  private void onNotice(String notice) {
    if (stopping) {
      return;
    }
    try {
      manager.onNotice(JSON.readTree(notice));
    } catch (Exception | LinkageError e) { // Spark's Scala methods throw checked exceptions without declaring them.
      LOG.warn("Failed to handle a notice: {}", notice, e);
    }
  }

  /** Calls the control API once. Fails immediately while the process is restarting or does not respond. */
  JsonNode call(String method, String path, JsonNode body) throws IOException, InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    if (!isResponsive) {
      throw new IOException("Evenkeel is not available");
    }
    return child.send(method, path, body, QUERY_TIMEOUT);
  }

  /** Passes the fleet's status to the consumer. Does nothing while Evenkeel is unavailable. */
  public void withStatus(Consumer<JsonNode> consumer) {
    try {
      consumer.accept(call("GET", "/v1/fleet", null));
    } catch (IOException e) {
      LOG.debug("Failed to read the fleet status", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Calls the control API until a process has accepted or refused the request, or the fleet stops. Each attempt gets a new body. */
  JsonNode deliver(String method, String path, Supplier<JsonNode> body) throws IOException, InterruptedException {
    while (true) {
      try {
        return child.send(method, path, body.get(), UPDATE_TIMEOUT);
      } catch (IOException e) {
        int status = e instanceof ApiException ? ((ApiException) e).status : HttpURLConnection.HTTP_UNAVAILABLE;
        if (isStopping() || (status != HttpURLConnection.HTTP_UNAVAILABLE && status != HttpURLConnection.HTTP_GONE)) {
          throw e;
        }
      }
      Thread.sleep(50);
    }
  }

  boolean isStopping() {
    return stopping || ended;
  }

  /** Starts to delete all executors. A process that dies or hangs during that is restarted to complete it. */
  public void beginShutdown() {
    stopping = true;
    requestShutdown();
  }

  private boolean requestShutdown() {
    try {
      if (isResponsive) {
        child.send("POST", "/v1/fleet/shutdown", JSON.createObjectNode().put("executors", "delete"), CHECK_INTERVAL);
        return true;
      }
    } catch (IOException e) {
      LOG.debug("Failed to request the shutdown of the fleet", e);
    }
    return false;
  }

  /** Waits until the shutdown is complete. After the timeout, leaves the process to complete it on its own. */
  void awaitExit(Duration timeout) {
    try {
      if (supervisor != null) {
        supervisor.join(timeout.toMillis());
        if (supervisor.isAlive()) {
          LOG.warn("Evenkeel is still deleting executors after {} s and will continue in the background", timeout.toSeconds());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    stopSupervising();
    if (child != null) {
      child.detach();
    }
    deleteFiles();
  }

  /**
   * Has the process delete all executors, and ends it without waiting for them to terminate. Returns whether the shutdown
   * was completed; otherwise objects may remain.
   */
  boolean deleteExecutorsAndStop(Duration timeout) {
    long deadline = System.nanoTime() + timeout.toNanos();
    stopSupervising();
    try {
      boolean deleting = requestShutdown();
      while (deleting && !child.awaitExit(Duration.ofMillis(100)) && System.nanoTime() < deadline) {
        deleting = !ENDING_CLASSES.containsAll(child.send("GET", "/v1/executors", null, CHECK_INTERVAL).findValuesAsText("class"));
      }
    } catch (IOException e) {
      LOG.debug("Failed to follow the shutdown of the fleet", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    kill();
    return child.hasSucceeded();
  }

  /** Ends the process for good, and leaves the executors as they are. */
  void kill() {
    stopSupervising();
    if (child != null) {
      child.kill();
    }
    deleteFiles();
  }

  private synchronized void stopSupervising() {
    stopping = true;
    ended = true;
    if (supervisor != null) {
      supervisor.interrupt();
    }
  }

  private synchronized void deleteFiles() {
    tokenFile.close();
    if (fleetFile != null) {
      fleetFile.close();
    }
    if (lease != null) {
      lease.close();
    }
  }
}
