package org.apache.spark.scheduler.cluster.evenkeel.internals;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.spark.ExceptionFailure;

/** An exception that has ended a task, or one of its causes. A message can quote any text, so decisions start from the type. */
public final class TaskError {
  private static final Pattern CAUSE = Pattern.compile("(?m)^Caused by: ([\\w.$]+)(?:: (.*))?$");
  /** Causes can form a cycle. */
  private static final int MAX_CAUSES = 20;

  /** The name of the class. */
  public final String type;
  /** Empty if there is none. */
  public final String message;
  /** The class outside the JDK that threw the exception, or an empty string if that is unknown. */
  public final String thrower;
  /** The names of the class, and of its superclasses if they are known. */
  private final Set<String> types = new HashSet<>();

  private TaskError(String type, String message, StackTraceElement[] stack) {
    this.type = type;
    this.message = Objects.toString(message, "");
    this.thrower = Stream.ofNullable(stack).flatMap(Stream::of).map(StackTraceElement::getClassName)
        .filter(name -> !name.matches("(java|jdk|sun)\\..*")).findFirst().orElse("");
    types.add(type);
  }

  /** Returns the failure's exception, followed by its causes. */
  public static List<TaskError> of(ExceptionFailure failure) {
    return failure.exception().isDefined() ? of(failure.exception().get()) : parse(failure);
  }

  private static List<TaskError> of(Throwable exception) {
    List<TaskError> errors = new ArrayList<>();
    for (Throwable cause = exception; cause != null && errors.size() < MAX_CAUSES; cause = cause.getCause()) {
      TaskError error = new TaskError(cause.getClass().getName(), cause.getMessage(), cause.getStackTrace());
      for (Class<?> type = cause.getClass(); type != null; type = type.getSuperclass()) {
        error.types.add(type.getName());
      }
      errors.add(error);
    }
    return errors;
  }

  /** Reads the causes from the stack trace, for an exception that cannot be serialized, such as Arrow's. */
  private static List<TaskError> parse(ExceptionFailure failure) {
    TaskError first = new TaskError(failure.className(), failure.description(), failure.stackTrace());
    List<TaskError> errors = new ArrayList<>(List.of(first));
    String trace = failure.toErrorString();
    int message = trace.indexOf(first.message);
    Matcher cause = CAUSE.matcher(trace).region(message < 0 ? 0 : message + first.message.length(), trace.length());
    while (errors.size() < MAX_CAUSES && cause.find()) {
      errors.add(new TaskError(cause.group(1), cause.group(2), null));
    }
    return errors;
  }

  /** Returns whether the exception is an instance of the class with this name. */
  public boolean is(String name) {
    return types.contains(name);
  }
}
