package org.apache.spark.scheduler.cluster.evenkeel.allocator.scalein;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Random;
import java.util.Set;
import org.apache.spark.scheduler.cluster.evenkeel.allocator.view.DataIds;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests which executors come back after scale-in has removed three of four. */
final class VacanciesTest {
  private static final long TIMEOUT_AT_MS = 60_000;
  private final Vacancies vacancies = new Vacancies();

  /** Removes the executor with the highest number, which holds the shuffle with that number. */
  private void remove(int number) {
    DataIds data = new DataIds(Set.of(number), Set.of());
    vacancies.add(new Vacancies.Vacancy("" + number, TIMEOUT_AT_MS, data), number - 1);
  }

  @BeforeEach
  void scaleIn() {
    remove(4);
    remove(3);
    remove(2);
  }

  @Test
  void aBacklogBringsBackAsManyAsItCanUse() {
    assertEquals(0, vacancies.floor(0, 100));
    assertEquals(4, vacancies.floor(1000, 100));
    assertEquals(2, vacancies.floor(2000, 2));
    assertEquals(0, vacancies.floor(3000, 1));
    assertEquals(0, vacancies.floor(4000, 100));
  }

  @Test
  void anExecutorThatIsStillLeavingIsNotCountedTwice() {
    assertEquals(2, vacancies.countExited(Set.of("1", "2")));
  }

  @Test
  void eachReplacementInheritsFromOneRemovedExecutor() {
    assertTrue(vacancies.inherit().isEmpty());
    vacancies.setActive(5);
    for (int removed = 4; removed >= 2; removed--) {
      assertTrue(vacancies.awaitsSuccessor());
      assertEquals(Set.of(removed), vacancies.inherit().orElseThrow().shuffles);
    }
    assertTrue(vacancies.inherit().isEmpty());
  }

  @Test
  void onlyAdditionalExecutorsFillVacancies() {
    vacancies.setActive(0);
    vacancies.setActive(1);
    assertEquals(3, vacancies.countExited(Set.of()));
    vacancies.setActive(3);
    assertEquals(1, vacancies.countExited(Set.of()));
  }

  @Test
  void aVacancyEndsWhenSparkWouldHaveRemovedTheExecutor() {
    vacancies.expire(TIMEOUT_AT_MS - 1, data -> false);
    assertEquals(3, vacancies.countExited(Set.of()));
    vacancies.expire(TIMEOUT_AT_MS, data -> data.shuffles.contains(4));
    assertEquals(1, vacancies.countExited(Set.of()));
    vacancies.expire(TIMEOUT_AT_MS, data -> false);
    assertTrue(vacancies.isEmpty());
  }

  @Test
  void oneNewExecutorFillsTheLastVacancy() {
    vacancies.expire(TIMEOUT_AT_MS, data -> data.shuffles.contains(4));
    vacancies.setActive(2);
    assertTrue(vacancies.isEmpty());
  }

  @Test
  void noVacancyEndsWhileTasksWaitForIt() {
    vacancies.floor(0, 100);
    vacancies.expire(TIMEOUT_AT_MS, data -> false);
    assertEquals(4, vacancies.floor(TIMEOUT_AT_MS, 100));
  }

  @Test
  void theFloorNeverExceedsAnEarlierSizeOrTheDemand() {
    Random random = new Random(1);
    int active = 1;
    for (long nowMs = 0; nowMs < 5_000_000; nowMs += 500) {
      if (active > 1 && random.nextBoolean()) {
        remove(active--);
      } else {
        active = random.nextInt(5);
        vacancies.setActive(active);
      }
      vacancies.expire(nowMs, data -> random.nextInt(10) > 0);
      int needed = random.nextInt(20);
      assertTrue(vacancies.floor(nowMs, needed) <= Math.min(4, needed));
    }
  }
}
