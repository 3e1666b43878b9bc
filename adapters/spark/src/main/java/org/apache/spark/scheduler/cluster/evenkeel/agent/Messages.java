package org.apache.spark.scheduler.cluster.evenkeel.agent;

/**
 * The messages between the agents and the driver. They travel as arrays of JDK and Spark types,
 * because Spark's RPC can't load a class from a jar that the application has added.
 */
final class Messages {
  /**
   * The number changes with each incompatible format, so that an agent from another release finds
   * no endpoint and stays off.
   */
  static final String ENDPOINT = "evenkeel-agents-2";

  /**
   * Has the executor, the versions that it has seen and settled at, its {@link Disk} and its {@link
   * HeapRoom}. The reply is {@link Moves}, followed by the names of the blocks to check.
   */
  static final String POLL = "poll";

  /**
   * Has the ids of shuffles and of their map outputs. The reply has a location or null for each.
   */
  static final String LOCATE = "locate";

  /** Has the names of blocks, and the text of the {@link Verdict} on the first ones. */
  static final String CHECKED = "checked";

  /** Has the executor, and the reason why its agent is off. */
  static final String PROBLEM = "problem";

  /** The part of the {@link MoveLog} that an agent has not seen. */
  static final class Moves {
    final long version;
    final String[] executors;

    Moves(long version, String[] executors) {
      this.version = version;
      this.executors = executors;
    }

    static Moves decode(Object[] fields) {
      return new Moves((Long) fields[0], (String[]) fields[1]);
    }

    Object[] encode(String[] blocksToCheck) {
      return new Object[] {version, executors, blocksToCheck};
    }
  }

  private Messages() {}

  static String[] blocksToCheck(Object[] reply) {
    return (String[]) reply[2];
  }
}
