package org.apache.spark.scheduler.cluster.evenkeel.master;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.apache.spark.SecurityManager;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkException;
import org.apache.spark.network.TransportContext;
import org.apache.spark.network.client.TransportClientBootstrap;
import org.apache.spark.network.crypto.AuthClientBootstrap;
import org.apache.spark.network.crypto.AuthServerBootstrap;
import org.apache.spark.network.server.TransportServer;
import org.apache.spark.network.util.ConfigProvider;
import org.apache.spark.network.util.MapConfigProvider;
import org.apache.spark.network.util.TransportConf;
import org.apache.spark.scheduler.cluster.evenkeel.internals.Fields;
import org.apache.spark.ui.SparkUI;

/**
 * Keeps the other users of a shared pool away from an application: turns on Spark's authentication and encryption with
 * a random secret, and moves the web UI to loopback.
 *
 * <p>Spark opens its RPC port and UI before it loads a cluster manager, and has no earlier hook. This class therefore
 * reconfigures both by reflection and reopens them, which closes any connection made so far. If that fails, the
 * application does not start.
 */
final class DriverIsolation {
  private static final String AUTHENTICATE = "spark.authenticate";
  /** Version 2 of the key exchange derives its key with HKDF. The SASL fallback would not encrypt. */
  private static final Map<String, String> ENCRYPTION = Map.of("spark.network.crypto.enabled", "true",
      "spark.network.crypto.authEngineVersion", "2", "spark.network.crypto.saslFallback", "false");
  private static final Duration REBIND_TIMEOUT = Duration.ofSeconds(30);

  private DriverIsolation() {}

  /** Isolates the application, except where the user has configured security or set spark.authenticate=false. */
  static void apply(SparkContext sc) throws SparkException {
    SparkConf conf = sc.conf();
    if (!conf.getBoolean(AUTHENTICATE, true)) {
      return;
    }
    try {
      if (!conf.contains(AUTHENTICATE)) {
        authenticate(sc);
      }
      if (sc.ui().isDefined() && conf.get("spark.ui.filters", "").isEmpty()) {
        moveToLoopback(sc.ui().get());
      }
    } catch (Exception | LinkageError e) {
      throw new SparkException("Cannot protect this application from the pool's other users on Spark " + sc.version()
          + ". Set spark.authenticate, spark.authenticate.secret, spark.network.crypto.enabled and spark.ui.enabled=false"
          + " yourself, or set spark.authenticate=false to run unprotected", e);
    }
  }

  private static void authenticate(SparkContext sc) throws Exception {
    SparkConf conf = sc.conf();
    conf.set(AUTHENTICATE, "true");
    SecurityManager security = sc.env().securityManager();
    // Spark rejects its own encryption in combination with TLS.
    if (!security.getRpcSSLOptions().enabled()) {
      ENCRYPTION.forEach(conf::setIfMissing);
    }
    byte[] secret = new byte[32];
    new SecureRandom().nextBytes(secret);
    // The secret stays out of the SparkConf, which executors, the UI and the event log receive.
    Fields.set(security, "secretKey", Base64.getEncoder().encodeToString(secret));
    Fields.set(security, "authOn", true);
    // The block manager opens its port later, with the settings from above.
    Fields.set(sc.env().blockManager().blockTransferService(), "authEnabled", true);
    reopenRpc(sc.env().rpcEnv(), conf, security);
  }

  @SuppressWarnings("unchecked")
  private static void reopenRpc(Object rpcEnv, SparkConf conf, SecurityManager security) throws Exception {
    TransportConf transport = (TransportConf) Fields.get(rpcEnv, "transportConf");
    // The transport has its own copy of the settings.
    if (!security.getRpcSSLOptions().enabled()) {
      Map<String, String> settings = new HashMap<>();
      ((ConfigProvider) Fields.get(transport, "conf")).getAll().forEach(entry -> settings.put(entry.getKey(), entry.getValue()));
      ENCRYPTION.keySet().forEach(key -> settings.put(key, conf.get(key)));
      Fields.set(transport, "conf", new MapConfigProvider(settings));
    }
    ((List<TransportClientBootstrap>) Fields.get(Fields.get(rpcEnv, "clientFactory"), "clientBootstraps"))
        .add(new AuthClientBootstrap(transport, security.getSaslUser(), security));
    TransportServer server = (TransportServer) Fields.get(rpcEnv, "server");
    int port = server.getPort();
    server.close();
    String host = conf.get("spark.driver.bindAddress", conf.get("spark.driver.host"));
    TransportContext context = (TransportContext) Fields.get(rpcEnv, "transportContext");
    var bootstraps = List.of(AuthenticatedFiles.around(new AuthServerBootstrap(transport, security)));
    Fields.set(rpcEnv, "server", rebind(() -> context.createServer(host, port, bootstraps)));
  }

  /** Jetty's package name differs between Spark's builds, so its methods are called by name. */
  private static void moveToLoopback(SparkUI ui) throws Exception {
    String loopback = InetAddress.getLoopbackAddress().getHostAddress();
    Object server = call(((scala.Option<?>) Fields.get(ui, "serverInfo")).get(), "server");
    for (Object connector : (Object[]) call(server, "getConnectors")) {
      Object port = call(connector, "getLocalPort");
      call(connector, "stop");
      connector.getClass().getMethod("setHost", String.class).invoke(connector, loopback);
      connector.getClass().getMethod("setPort", int.class).invoke(connector, port);
      rebind(() -> call(connector, "open"));
      call(connector, "start");
    }
    Fields.set(ui, "publicHostName", loopback.contains(":") ? "[" + loopback + "]" : loopback);
  }

  /** Binds a port that was just closed. The JVM frees it only once the thread that accepts connections has woken up. */
  private static Object rebind(Callable<Object> bind) throws Exception {
    long start = System.nanoTime();
    while (true) {
      try {
        return bind.call();
      } catch (IOException | InvocationTargetException e) {
        if (System.nanoTime() - start > REBIND_TIMEOUT.toNanos()) {
          throw e;
        }
        Thread.sleep(50);
      }
    }
  }

  private static Object call(Object target, String method) throws ReflectiveOperationException {
    return target.getClass().getMethod(method).invoke(target);
  }
}
