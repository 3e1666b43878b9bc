package org.apache.spark.scheduler.cluster.evenkeel.common;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.StringWriter;
import org.apache.logging.log4j.Level;
import org.apache.logging.log4j.LogManager;
import org.apache.logging.log4j.core.Logger;
import org.apache.logging.log4j.core.appender.WriterAppender;
import org.junit.jupiter.api.Test;

final class TimerTest {
  private static boolean warnsOfAnError(boolean isStopping) {
    StringWriter log = new StringWriter();
    WriterAppender appender = WriterAppender.newBuilder().setName("test").setTarget(log).build();
    appender.start();
    Logger logger = (Logger) LogManager.getLogger(Loggers.of(Timer.class).getName());
    logger.addAppender(appender);
    logger.setLevel(Level.WARN);
    try {
      new Timer("test", () -> isStopping)
          .attempt(
              () -> {
                throw new IllegalStateException("the endpoint is closed");
              });
    } finally {
      logger.removeAppender(appender);
    }
    return log.toString().contains("A background task failed");
  }

  @Test
  void anErrorCausesAWarningUnlessTheApplicationIsStopping() {
    assertTrue(warnsOfAnError(false));
    assertFalse(warnsOfAnError(true));
  }
}
