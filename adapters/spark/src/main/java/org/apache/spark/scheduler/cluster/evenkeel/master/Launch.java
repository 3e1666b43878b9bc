package org.apache.spark.scheduler.cluster.evenkeel.master;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.spark.SparkConf;
import org.apache.spark.SparkContext;
import org.apache.spark.SparkException;
import org.apache.spark.resource.ResourceProfile;
import org.apache.spark.scheduler.cluster.CoarseGrainedSchedulerBackend;
import org.apache.spark.util.Utils;
import scala.Tuple2;
import scala.jdk.javaapi.CollectionConverters;

/** The launch settings that every Spark executor needs, wherever it runs. */
final class Launch {
  /** Placeholder that Evenkeel expands. Spark requires each executor id to be an integer that is never reused. */
  static final String NUMBER = "$(EVENKEEL_EXECUTOR_NUMBER)";

  /** The environment variable from which an executor reads the driver's authentication secret. */
  private static final String SECRET = "_SPARK_AUTH_SECRET";

  final SparkContext sc;
  final SparkConf conf;
  final String application;

  Launch(SparkContext sc, String application) {
    this.sc = sc;
    this.conf = sc.conf();
    this.application = application;
  }

  String host() {
    return conf.get("spark.driver.host");
  }

  /** Fails if the driver advertises the name of its pod, which is Spark's default and is unknown to other pods. */
  void checkHostIsResolvable() throws SparkException {
    if (System.getenv("KUBERNETES_SERVICE_HOST") != null && host().equals(System.getenv("HOSTNAME"))) {
      throw new SparkException("Executors cannot resolve the driver's pod name " + host()
          + ": add --conf spark.driver.host=$(hostname -i | cut -d' ' -f1), with [] around an IPv6 address");
    }
  }

  /** Returns the RPC URL at which executors register. */
  String driverUrl() {
    return "spark://" + CoarseGrainedSchedulerBackend.ENDPOINT_NAME() + "@" + host() + ":" + conf.get("spark.driver.port");
  }

  /** Returns the amount of a resource that the profile requests, or {@code fallback} if it requests none. */
  static long amount(ResourceProfile profile, String name, long fallback) {
    var request = profile.executorResourcesJMap().get(name);
    return request == null ? fallback : request.amount();
  }

  long cores(ResourceProfile profile) {
    return amount(profile, ResourceProfile.CORES(), conf.getInt("spark.executor.cores", 1));
  }

  /** Returns the JVM options except for the heap size. Spark itself prepends its module options to the user's. */
  List<String> options() {
    List<String> options = new ArrayList<>();
    for (Tuple2<String, String> setting : conf.getAll()) {
      if (SparkConf.isExecutorStartupConf(setting._1())) {
        options.add(escape("-D" + setting._1() + "=" + setting._2()));
      }
    }
    for (String key : List.of("spark.executor.defaultJavaOptions", "spark.executor.extraJavaOptions")) {
      String configured = Utils.substituteAppNExecIds(escape(conf.get(key, "")), application, NUMBER);
      options.addAll(CollectionConverters.asJava(Utils.splitCommandString(configured)));
    }
    options.removeIf(String::isEmpty);
    return options;
  }

  /** Returns the executor's environment variables that hold secrets. */
  Map<String, String> secrets() {
    Map<String, String> secrets = new LinkedHashMap<>();
    var security = sc.env().securityManager();
    if (security.isAuthenticationEnabled()) {
      secrets.put(SECRET, escape(security.getSecretKey()));
    }
    CollectionConverters.asJava(security.getEnvironmentForSslRpcPasswords()).forEach((name, value) -> secrets.put(name, escape(value)));
    return secrets;
  }

  /** Returns the executor's environment variables, excluding inherited variables and secrets. */
  Map<String, String> environment() {
    Map<String, String> environment = new LinkedHashMap<>();
    CollectionConverters.asJava(sc.executorEnvs()).forEach((name, value) -> environment.put(name, escape(value)));
    if (conf.contains("spark.ui.custom.executor.log.url")) {
      environment.put("SPARK_EXECUTOR_ATTRIBUTE_APP_ID", application);
      environment.put("SPARK_EXECUTOR_ATTRIBUTE_EXECUTOR_ID", NUMBER);
      environment.put("SPARK_EXECUTOR_ATTRIBUTE_POD_NAME", "$(EVENKEEL_FLEET)-exec-$(EVENKEEL_EXECUTOR_ID)");
    }
    return environment;
  }

  /** Escapes text so that {@code $(VAR)} references in it are not expanded. */
  static String escape(String text) {
    return text.replace("$", "$$");
  }
}
