/** Recognizes the plugin's code and threads. The meter knows no other names of the plugin. */
final class Plugin {
  private static final String[] PACKAGES = {
    "org.apache.spark.scheduler.cluster.evenkeel.", "dev.evenkeel."
  };

  private Plugin() {}

  /** Accepts a binary name or an internal name. */
  static boolean ownsClass(String name) {
    String dotted = name.replace('/', '.');
    return dotted.startsWith(PACKAGES[0]) || dotted.startsWith(PACKAGES[1]);
  }

  static boolean ownsThread(String name) {
    return name.startsWith("evenkeel");
  }

  static String withoutPackage(String className) {
    String dotted = className.replace('/', '.');
    return dotted.substring(dotted.lastIndexOf('.') + 1);
  }
}
